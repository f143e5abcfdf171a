# What is installed beside the programs. Every kind of package keeps these paths, because the manual names them.
set(unit_dir lib/systemd/system)
set(sysusers_dir lib/sysusers.d)
set(tmpfiles_dir lib/tmpfiles.d)
set(sysctl_dir lib/sysctl.d)

install(FILES systemd/pxecluster.service systemd/pxecluster-backup.service systemd/pxecluster-backup.timer DESTINATION ${unit_dir})
install(FILES systemd/pxecluster.sysusers DESTINATION ${sysusers_dir} RENAME pxecluster.conf)
install(FILES systemd/pxecluster.tmpfiles DESTINATION ${tmpfiles_dir} RENAME pxecluster.conf)
install(FILES systemd/pxecluster.sysctl DESTINATION ${sysctl_dir} RENAME 10-pxecluster.conf)
install(DIRECTORY examples/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/pxecluster/examples USE_SOURCE_PERMISSIONS)
install(DIRECTORY docs/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/pxecluster/manual)

# ufw reads profiles only from /etc. An installation with another prefix than /usr stays within that prefix.
install(FILES firewall/pxecluster.xml DESTINATION lib/firewalld/services)
install(PROGRAMS firewall/keep-firewalld-service DESTINATION share/pxecluster)
install(CODE "
  string(REGEX REPLACE \"^/usr/?$\" \"\" top \"\${CMAKE_INSTALL_PREFIX}\")
  file(INSTALL \"${CMAKE_CURRENT_SOURCE_DIR}/firewall/pxecluster\" DESTINATION \"\${top}/etc/ufw/applications.d\")
")

# pxectl looks for recipes in ../share/pxecluster/systems, as seen from the program. The link makes that work in a build tree too.
install(DIRECTORY systems DESTINATION share/pxecluster)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/share/pxecluster)
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/systems ${PROJECT_BINARY_DIR}/share/pxecluster/systems SYMBOLIC)

add_subdirectory(agent)

# Made of pxectl's table of commands.
add_executable(pages pages/pages.c)
target_link_libraries(pages PRIVATE pxe_flags pxe_ctl)
add_custom_command(OUTPUT pxectl.1 commands COMMAND pages man > pxectl.1 COMMAND pages commands > commands DEPENDS pages VERBATIM)
add_custom_target(made_pages ALL DEPENDS pxectl.1 commands)
configure_file(pages/pxed.8 pxed.8 @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/pxectl.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/pxed.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)

install(FILES completion/pxectl.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME pxectl)
install(FILES completion/pxectl.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions RENAME _pxectl)
install(FILES completion/pxectl.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)

# The prefix is known for certain only now: `cmake --install DIR --prefix /usr`.
install(CODE "
  function(fill file word value)
    set(path \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/\${file}\")
    file(READ \"\${path}\" text)
    string(REPLACE \"\${word}\" \"\${value}\" text \"\${text}\")
    file(WRITE \"\${path}\" \"\${text}\")
  endfunction()
  set(bash ${CMAKE_INSTALL_DATADIR}/bash-completion/completions/pxectl)
  file(READ \"${CMAKE_CURRENT_BINARY_DIR}/commands\" commands)
  fill(${unit_dir}/pxecluster.service /usr/sbin/ \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_SBINDIR}/\")
  fill(${unit_dir}/pxecluster-backup.service /usr/bin/ \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/\")
  fill(\${bash} @COMMANDS@ \"\${commands}\")
  fill(${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions/_pxectl @BASH@ \"\${CMAKE_INSTALL_PREFIX}/\${bash}\")
  fill(${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d/pxectl.fish @BASH@ \"\${CMAKE_INSTALL_PREFIX}/\${bash}\")
")

# The manual's reference pages and the diagram of deploy/docs/boot-status.md, for tests/checks/docs.py.
if(PXE_TESTS)
  add_executable(reference pages/reference.c)
  target_link_libraries(reference PRIVATE pxe_flags pxe_ctl pxe_node)
  add_executable(once_diagram pages/once_diagram.c)
  target_link_libraries(once_diagram PRIVATE pxe_flags pxe_model)
  add_dependencies(reference once_diagram)
endif()
