# golden_replay applies the logs that the previous release wrote, and must get the states that the release got.
# VERSION.tar.gz and VERSION-upgraded.tar.xz are what golden.py made; VERSION-MODE.log.xz the log of a simulated cluster.
file(GLOB replay_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
add_executable(golden_replay ${replay_sources})
target_link_libraries(golden_replay PRIVATE pxe_flags pxe_model pxe_cred PkgConfig::LMDB PkgConfig::ARCHIVE)

file(GLOB archives CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.tar.gz)
file(GLOB golden_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.xz)
list(SORT archives COMPARE NATURAL)
list(GET archives -1 previous_archive)
list(APPEND golden_files ${previous_archive})
foreach(file ${golden_files})
  string(REGEX REPLACE ".*/|[.](tar|log)[.][gx]z$" "" name ${file})
  add_test(NAME golden/${name} COMMAND golden_replay ${file})
  set_tests_properties(golden/${name} PROPERTIES TIMEOUT 600 LABELS golden)
endforeach()

add_test(NAME golden/trials COMMAND golden_replay --trials ${golden_files})
add_test(NAME golden/texts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/texts.py)
add_test(NAME golden/kinds COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/kinds.py)
add_test(NAME golden/commands COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/commands.py $<TARGET_FILE:golden_replay>)
set_tests_properties(golden/trials golden/texts golden/kinds golden/commands PROPERTIES LABELS golden ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
