# raft_sim: a cluster of Raft cores under chaos, from a seed. README.md tells how to read it.
file(GLOB raft_sim_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
add_executable(raft_sim ${raft_sim_sources})
target_link_libraries(raft_sim PRIVATE pxe_flags pxe_raft)

# A short run of every mode; `raft_sim --mode all --seeds 1-100000` is the long one.
foreach(mode time young walk epochs)
  add_test(NAME sim/raft/${mode} COMMAND raft_sim --mode ${mode} --seeds 1-500)
  set_tests_properties(sim/raft/${mode} PROPERTIES TIMEOUT 3600 LABELS sim)
  add_test(NAME sim/raft/more_${mode} COMMAND raft_sim --mode ${mode} --seeds 501-3000 CONFIGURATIONS full)
  set_tests_properties(sim/raft/more_${mode} PROPERTIES TIMEOUT 3600 LABELS "sim;long")
endforeach()

# The test of the tests: planted bugs must be found. It compiles and links as the build does, outside of it.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND NOT PXE_SANITIZE AND CMAKE_GENERATOR STREQUAL "Ninja")
  add_test(NAME sim/raft/mutants COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/../mutants.py
    raft --build ${PROJECT_BINARY_DIR} --seeds 100 --jobs 2 CONFIGURATIONS full)
  set_tests_properties(sim/raft/mutants PROPERTIES TIMEOUT 3600 LABELS "sim;long" PROCESSORS 2)
endif()
