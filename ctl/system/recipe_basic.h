/* ctl/system/recipe_basic.h: the basic form of a generated template, by which stored ones are recognised. Pure. */
#ifndef CTL_SYSTEM_RECIPE_BASIC_H
#define CTL_SYSTEM_RECIPE_BASIC_H

/* Returns the text without the sections and filters that stored profiles may lack, because their cluster
 * did not support them yet. The fingerprints of recipe_answers.c depend on the result. Heap. */
char *recipe_basic_form(const char *text);

#endif
