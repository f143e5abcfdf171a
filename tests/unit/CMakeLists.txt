# Unit tests mirror the tree. Each *_test.c is one test of ctest. The files of a component share a program:
# unit/node/outbound/dns/dns_link_test.c runs as `tests/unit_node_outbound_dns dns_link_test` in the build directory.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
set(tests_dir ${PROJECT_SOURCE_DIR}/tests)
set(environment "TSAN_OPTIONS=suppressions=${tests_dir}/tsan.supp" "PXE_TESTS=${tests_dir}")

# The code of the tests takes little of their time, and optimizing it would take most of the build's.
add_compile_options(-O0)

# The main() of each file gets a name of its own, by which main.c.in calls it. No header declares that name.
add_library(unit_flags INTERFACE)
target_compile_options(unit_flags INTERFACE -Wno-missing-prototypes)

# What runs on several threads. A build with TSan has only these tests.
set(threaded "^unit/(store/(kv/kv_(test|crash|error|rate)|blob/)|node/(.*/)?(api_server|events/|key_proxy/|http_client/|tftp/tftp_server|http/|nfs/nfs_server))")
add_custom_target(unit_programs)

# A component is a folder such as store/model or node/files/http, with the folders below it.
set(component "^(node/(failover|files|keys|lease|link|manage|outbound|tracking)/[^/]+|[^/]+/[^/]+|storm)/.*")

# These files replace functions of the product or of a library, so each has a program of its own: unit_FOLDER_FILE.
set(alone api_test blob_chunks_test blob_test dns_service_test outward_test replica_read_index_test replica_rollback_rules_test replica_served_test)

# These files take long, so they run only in the configuration "full".
set(slow "/(disc|kv_check|pieces|replica_(chaos|cluster|journal|soak)|tftp_takeover|version_list|wide|model/(load|host/seen))_test$")

# These files try many random histories. They get a tenth of their seeds, and all of them in the configuration "full".
set(seeds_unit/store/model/lease/isolated_test 150)
set(seeds_unit/store/model/lease/promise_test 300)

# unit_program(PROGRAM TESTS LIBRARY...): TESTS is a list of names such as unit/proto/base/buf_test.
function(unit_program program tests)
  set(sources)
  set(declarations)
  set(rows)
  set(groups unit_programs)
  foreach(test ${tests})
    cmake_path(GET test FILENAME file)
    list(APPEND sources ${tests_dir}/${test}.c)
    string(APPEND declarations "int ${file}_main(void);\n")
    string(APPEND rows "\t{\"${file}\", ${file}_main},\n")
    set_source_files_properties(${tests_dir}/${test}.c PROPERTIES COMPILE_DEFINITIONS main=${file}_main)
    set(only_in)
    if(test MATCHES "${slow}")
      set(only_in CONFIGURATIONS full)
    endif()
    add_test(NAME ${test} COMMAND ${program} ${file} WORKING_DIRECTORY ${PROJECT_BINARY_DIR} ${only_in})
    # The limit only ends a test that hangs. Beside the lab, a test may get a tenth of a processor.
    set_tests_properties(${test} PROPERTIES TIMEOUT 2400 LABELS unit ENVIRONMENT "${environment}")
    if(DEFINED seeds_${test})
      set_property(TEST ${test} APPEND PROPERTY ENVIRONMENT PXE_MODEL_SEEDS=${seeds_${test}})
      add_test(NAME ${test}/all_seeds COMMAND ${program} ${file} CONFIGURATIONS full)
      set_tests_properties(${test}/all_seeds PROPERTIES TIMEOUT 2400 LABELS slow)
    endif()
    if(test MATCHES "${threaded}")
      set_property(TEST ${test} APPEND PROPERTY LABELS threads)
    endif()
    if(test MATCHES "^unit/proto/(base|wire)/")
      set_property(TEST ${test} APPEND PROPERTY LABELS codecs)
      list(APPEND groups codec_programs)
    endif()
    if(only_in)
      set_property(TEST ${test} APPEND PROPERTY LABELS slow)
    endif()
  endforeach()
  if(sources)
    configure_file(main.c.in ${program}.c @ONLY)
    add_executable(${program} ${CMAKE_CURRENT_BINARY_DIR}/${program}.c ${sources})
    target_link_libraries(${program} PRIVATE pxe_flags unit_flags ${ARGN} PkgConfig::CMOCKA)
    foreach(group ${groups})
      add_dependencies(${group} ${program})
    endforeach()
  endif()
endfunction()

# unit_folder(FOLDER LIBRARY...): the programs of one component.
function(unit_folder folder)
  file(GLOB_RECURSE tests RELATIVE ${tests_dir} CONFIGURE_DEPENDS ${folder}/*_test.c)
  list(TRANSFORM tests REPLACE "[.]c$" "")
  if(PXE_SANITIZE STREQUAL "thread")
    list(FILTER tests INCLUDE REGEX "${threaded}")
  endif()
  string(REPLACE / _ program unit/${folder})
  foreach(file ${alone})
    if("${tests};" MATCHES "([^;]*/${file});")
      set(test ${CMAKE_MATCH_1})
      list(REMOVE_ITEM tests ${test})
      unit_program(${program}_${file} ${test} ${ARGN})
    endif()
  endforeach()
  unit_program(${program} "${tests}" ${ARGN})
endfunction()

# unit_tests(FOLDER LIBRARY...): the folder and those below it. FOLDER/support holds code that they share.
function(unit_tests top)
  set(libraries ${ARGN})
  file(GLOB support CONFIGURE_DEPENDS ${top}/support/*.c)
  if(support)
    string(REPLACE / _ name ${top})
    add_library(unit_${name}_support STATIC ${support})
    target_link_libraries(unit_${name}_support PRIVATE pxe_flags ${ARGN} PkgConfig::CMOCKA)
    list(PREPEND libraries unit_${name}_support)
  endif()
  file(GLOB_RECURSE folders RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${top}/*_test.c)
  list(TRANSFORM folders REPLACE "${component}" "\\1")
  if(top STREQUAL "node")
    list(REMOVE_ITEM folders node/agent) # a program of its own, with its own library
  endif()
  list(REMOVE_DUPLICATES folders)
  foreach(folder ${folders})
    unit_folder(${folder} ${libraries})
  endforeach()
endfunction()

foreach(folder proto/base proto/wire proto/template proto/download proto/msg proto/rule proto/cred proto/finding proto/host
    store/raft store/fitness store/plan store/leader store/kv store/transport store/replica store/blob node node/agent ctl)
  cmake_path(GET folder FILENAME library)
  unit_tests(${folder} pxe_${library})
endforeach()
unit_tests(proto/codec pxe_msg)
unit_tests(store/model pxe_model pxe_value)
unit_tests(store/migrate pxe_model)
unit_tests(storm pxe_storm_machine)
# ASan's strstr() measures the whole string in each call, so this test's search through a megabyte would take a minute.
if(PXE_SANITIZE MATCHES "address")
  set_property(TEST unit/proto/base/url_mask_test APPEND PROPERTY ENVIRONMENT ASAN_OPTIONS=intercept_strstr=0)
endif()
foreach(program unit_node_manage_admin unit_node_tracking_machines)
  if(TARGET ${program})
    target_link_libraries(${program} PRIVATE unit_store_replica_support)
  endif()
endforeach()
