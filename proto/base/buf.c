void zz_b(void); void zz_a(void) { zz_b(); }
