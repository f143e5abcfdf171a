# Makes one page of page.html, page.css and the scripts, and a C header of that.
# cmake -DFROM=node/manage/web -DTO=page_bytes.h "-DSCRIPTS=draw talk ..." -P embed.cmake
# All of it in hexadecimal: CMake's own text would lose brackets and semicolons.
function(hex text result)
  string(HEX "${text}" value)
  set(${result} ${value} PARENT_SCOPE)
endfunction()

hex("\"use strict\";\n" script)
separate_arguments(SCRIPTS)
foreach(name ${SCRIPTS})
  file(READ ${FROM}/${name}.js part HEX)
  string(APPEND script ${part})
endforeach()
file(READ ${FROM}/page.css style HEX)
file(READ ${FROM}/page.html page HEX)
hex("@STYLE@" style_mark)
hex("@SCRIPT@" script_mark)
string(REPLACE ${style_mark} ${style} page ${page})
string(REPLACE ${script_mark} ${script} page ${page})
string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," page ${page})
file(WRITE ${TO} "static const unsigned char page_bytes[] = {${page}0};\n")
