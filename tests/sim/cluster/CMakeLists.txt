# cluster_sim: whole clusters of real nodes, and their clients, under chaos, from a seed. README.md tells how to read it.
file(GLOB_RECURSE cluster_sim_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
add_executable(cluster_sim ${cluster_sim_sources})
target_link_libraries(cluster_sim PRIVATE pxe_flags pxe_node)
target_link_options(cluster_sim PRIVATE LINKER:--wrap=migrate_state) # convert/sim_convert_disk.c
if(PXE_SANITIZE)
  target_compile_definitions(cluster_sim PRIVATE SIM_HEAP) # every block of its own, so that the sanitizer sees all
endif()

# The seeds that found bugs, then a short run of every mode; `tests/sim/run` is the long one.
add_test(NAME sim/cluster COMMAND cluster_sim --mode all --seeds 1-300 --keep-going
  --list ${CMAKE_CURRENT_SOURCE_DIR}/seeds.txt)
set_tests_properties(sim/cluster PROPERTIES TIMEOUT 3600 LABELS sim)
add_test(NAME sim/cluster/more_seeds COMMAND cluster_sim --mode all --seeds 301-3000 --keep-going CONFIGURATIONS full)
set_tests_properties(sim/cluster/more_seeds PROPERTIES TIMEOUT 3600 LABELS "sim;long")
# More seeds of the modes with one-time boots than their turns above give them.
foreach(mode secrets secrets6 erase erase6 erasetwo erasetwo6 targets permissions)
  add_test(NAME sim/cluster/${mode} COMMAND cluster_sim --mode ${mode} --seeds 1-25 --keep-going)
  set_tests_properties(sim/cluster/${mode} PROPERTIES TIMEOUT 3600 LABELS sim)
  add_test(NAME sim/cluster/more_${mode} COMMAND cluster_sim --mode ${mode} --seeds 26-200 --keep-going CONFIGURATIONS full)
  set_tests_properties(sim/cluster/more_${mode} PROPERTIES TIMEOUT 3600 LABELS "sim;long")
endforeach()
foreach(mode rollout rollout6 rollouttwo rollouttwo6)
  add_test(NAME sim/cluster/${mode} COMMAND cluster_sim --mode ${mode} --seeds 1-10 --keep-going)
  set_tests_properties(sim/cluster/${mode} PROPERTIES TIMEOUT 3600 LABELS sim)
  add_test(NAME sim/cluster/more_${mode} COMMAND cluster_sim --mode ${mode} --seeds 11-30 --keep-going CONFIGURATIONS full)
  set_tests_properties(sim/cluster/more_${mode} PROPERTIES TIMEOUT 3600 LABELS "sim;long")
endforeach()
foreach(mode identity stops eraseupgrade rolloutupgrade secretsupgrade faults switches rolloutbooted stopsbooted plans rolloutparallel pair outage
    snapshots damage damageapart damageerase damageupgrade convert converterase convertrollout)
  add_test(NAME sim/cluster/${mode} COMMAND cluster_sim --mode ${mode} --seeds 1-5 --keep-going)
  set_tests_properties(sim/cluster/${mode} PROPERTIES TIMEOUT 3600 LABELS sim)
  add_test(NAME sim/cluster/more_${mode} COMMAND cluster_sim --mode ${mode} --seeds 6-200 --keep-going CONFIGURATIONS full)
  set_tests_properties(sim/cluster/more_${mode} PROPERTIES TIMEOUT 3600 LABELS "sim;long")
endforeach()

# Each scenario is a test: what is done to a cluster, and what is to come of it, as text.
file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/scenarios/*.txt)
foreach(file ${scenarios})
  get_filename_component(stem ${file} NAME_WE)
  if(stem MATCHES "_days$") # it simulates that long
    add_test(NAME sim/scenario/${stem} COMMAND cluster_sim --scenario ${file} CONFIGURATIONS full)
    set_tests_properties(sim/scenario/${stem} PROPERTIES TIMEOUT 3600 LABELS "sim;full")
  else()
    add_test(NAME sim/scenario/${stem} COMMAND cluster_sim --scenario ${file})
    set_tests_properties(sim/scenario/${stem} PROPERTIES TIMEOUT 3600 LABELS sim)
  endif()
endforeach()

# And those that must not pass say why, by file and line.
function(wrong_scenario stem message)
  add_test(NAME sim/wrong_scenario/${stem}
    COMMAND cluster_sim --scenario ${CMAKE_CURRENT_SOURCE_DIR}/scenarios/wrong/${stem}.txt)
  set_tests_properties(sim/wrong_scenario/${stem} PROPERTIES TIMEOUT 3600 LABELS sim PASS_REGULAR_EXPRESSION ${message})
endfunction()
wrong_scenario(unknown_word "unknown_word.txt:4: a message was expected, not 'RENEWAL'")
wrong_scenario(false_expectation "false_expectation.txt:4: c2: expected ACK c1.ip. came ACK 10")
wrong_scenario(no_answer "no_answer.txt:4: c1: expected ACK within 5s. no answer came")
wrong_scenario(duplicate "duplicate address .P1.: 10.1.3.80: client 1 holds it")

# The rule R11, checked with Spin.
add_test(NAME sim/pair_model COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../pair/check.py CONFIGURATIONS full)
set_tests_properties(sim/pair_model PROPERTIES TIMEOUT 3600 LABELS "sim;full")

# The test of the tests: planted bugs must be found. It compiles and links as the build does, outside of it.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND NOT PXE_SANITIZE AND CMAKE_GENERATOR STREQUAL "Ninja")
  add_test(NAME sim/cluster/mutants COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/../mutants.py
    cluster --build ${PROJECT_BINARY_DIR} --jobs 2 CONFIGURATIONS full)
  set_tests_properties(sim/cluster/mutants PROPERTIES TIMEOUT 3600 LABELS "sim;long" PROCESSORS 2)
endif()
