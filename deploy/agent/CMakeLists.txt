# The agent, and the script that builds its initrd. pxectl looks for them in ../lib/pxecluster, as seen from the program.
file(GLOB sources CONFIGURE_DEPENDS *.c)
list(FILTER sources EXCLUDE REGEX "/main\\.c$")
add_library(pxe_agent STATIC ${sources})
target_link_libraries(pxe_agent PRIVATE pxe_flags
  PUBLIC pxe_value pxe_msg pxe_host pxe_download PkgConfig::ZSTD PkgConfig::FDISK Threads::Threads)
add_executable(pxe-agent main.c)
target_link_libraries(pxe-agent PRIVATE pxe_flags pxe_agent)
target_link_options(pxe-agent PRIVATE LINKER:--as-needed)
set_target_properties(pxe-agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/pxecluster)
add_dependencies(pxectl pxe-agent)

file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/lib/pxecluster)
foreach(script build-agent init)
  file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${PROJECT_BINARY_DIR}/lib/pxecluster/${script} SYMBOLIC)
endforeach()
install(TARGETS pxe-agent RUNTIME DESTINATION lib/pxecluster)
install(PROGRAMS build-agent init DESTINATION lib/pxecluster)
