# The conversion of formats 1 to 7, against the outcomes that their own rules gave.
add_executable(golden_cuts cuts_test.c)
target_link_libraries(golden_cuts PRIVATE pxe_flags pxe_model PkgConfig::ARCHIVE PkgConfig::CMOCKA)

file(GLOB cut_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cuts.xz)
foreach(file ${cut_files})
  string(REGEX REPLACE ".*/|[.]cuts[.]xz$" "" name ${file})
  add_test(NAME golden/cuts/${name} COMMAND golden_cuts ${file})
  set_tests_properties(golden/cuts/${name} PROPERTIES TIMEOUT 600 LABELS golden)
endforeach()
