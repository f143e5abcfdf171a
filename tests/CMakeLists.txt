# Tests that take long have the configuration "full": a plain `ctest` leaves them out, and `ctest -C full` includes them.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
# The tests with the label "codecs" cover the base library and the parsers of packets, and need no other library of the product.
add_custom_target(codec_programs)
add_subdirectory(fuzz)
if(NOT PXE_TESTS)
  return()
endif()

add_subdirectory(unit)
add_subdirectory(sim/raft)
add_subdirectory(sim/cluster)
foreach(simulator raft_sim cluster_sim)
  target_compile_options(${simulator} PRIVATE $<$<CONFIG:Quick>:-O1>)
endforeach()
add_subdirectory(golden)
add_subdirectory(golden/cuts)
# Sources and directories have an order: none calls or includes one above it.
if(NOT PXE_SANITIZE)
  add_test(NAME circles COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/checks/circles.py ${PROJECT_BINARY_DIR})
  add_test(NAME rooms COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/checks/rooms.py)
  add_test(NAME texts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/checks/texts.py)
  add_test(NAME codes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/checks/codes.py)
  set_tests_properties(circles rooms texts codes PROPERTIES LABELS order)
endif()
# Makes a stopped node's state differ, for the lab.
add_executable(lab_differ lab/programs/lab_differ.c)
target_link_libraries(lab_differ PRIVATE pxe_flags pxe_replica)
# Predicts a disk from the inventory that the agent would report.
add_executable(lab_predict lab/programs/lab_predict.c)
target_link_libraries(lab_predict PRIVATE pxe_flags pxe_agent pxe_node)
# For the check of the web page's scripts.
add_executable(print_openapi lab/programs/print_openapi.c)
target_link_libraries(print_openapi PRIVATE pxe_flags pxe_node)
# Runs the pxectl commands that the lab polls. It is beside pxectl, which finds its recipes by its own path.
add_executable(lab_query lab/programs/lab_query.c ../ctl/pxectl.c)
set_source_files_properties(../ctl/pxectl.c PROPERTIES COMPILE_DEFINITIONS main=pxectl_main COMPILE_OPTIONS -Wno-missing-prototypes)
set_target_properties(lab_query PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/ctl)
target_link_libraries(lab_query PRIVATE pxe_flags pxe_ctl)
add_dependencies(pxectl lab_query) # otherwise the lab could query through an outdated copy
# Libraries that the lab preloads into pxed, and a program that makes an ISO image.
foreach(name loop_cpu lossy_disk no_repair packet_clock set_clock slow_disk synced_clock)
  add_library(${name} MODULE lab/programs/${name}.c)
  set_target_properties(${name} PROPERTIES PREFIX "")
  target_compile_definitions(${name} PRIVATE _GNU_SOURCE)
  target_link_libraries(${name} PRIVATE ${CMAKE_DL_LIBS})
endforeach()
add_executable(make_iso lab/programs/make_iso.c)
target_compile_definitions(make_iso PRIVATE _GNU_SOURCE)
target_link_libraries(make_iso PRIVATE PkgConfig::ARCHIVE)
add_subdirectory(storm)
# What the lab runs: built first, so that it begins while the rest is built.
add_custom_target(lab_programs DEPENDS pxed pxectl pxe_storm pxe_readers pxe_load lab_differ lab_predict loop_cpu lossy_disk no_repair packet_clock set_clock slow_disk synced_clock make_iso)
add_dependencies(lab_programs made_pages)
