# The scripts that build and start the agent's initrd. pxectl looks for them in ../lib/pxecluster, as seen from the program.
add_dependencies(pxectl pxe-agent)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/lib/pxecluster)
foreach(script build-agent init)
  file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${PROJECT_BINARY_DIR}/lib/pxecluster/${script} SYMBOLIC)
endforeach()
install(PROGRAMS build-agent init DESTINATION lib/pxecluster)
