# `./dev package`: the gateway as a Debian package, made by CPack from what the release build has made.

set(STREAMLD_PACKAGE_VERSION "${PROJECT_VERSION}" CACHE STRING "Version of the Debian package")
set(debian "${PROJECT_SOURCE_DIR}/gateway/package/debian")
set(completion "${PROJECT_SOURCE_DIR}/gateway/package/completion")
set(made "${PROJECT_BINARY_DIR}/package")

# The manual is what the program says of itself, so the program is run for it.
add_custom_target(
  streamld_documents
  COMMAND "${debian}/make_documents" $<TARGET_FILE:streamld> "${STREAMLD_PACKAGE_VERSION}" "${made}"
  COMMENT "Writing the manual"
  VERBATIM
)
add_dependencies(streamld_documents streamld)

# Only the package has these: `cmake --install` writes nothing outside its prefix.
function(streamld_debian_file file folder)
  install(FILES "${file}" DESTINATION "${folder}" COMPONENT debian EXCLUDE_FROM_ALL ${ARGN})
endfunction()
install(TARGETS streamld DESTINATION usr/bin COMPONENT debian EXCLUDE_FROM_ALL)
streamld_debian_file("${debian}/streamld.conf" etc/streamld RENAME streamld.conf.example)
streamld_debian_file("${debian}/streamld.service" usr/lib/systemd/system)
streamld_debian_file("${made}/streamld.1.gz" usr/share/man/man1)
streamld_debian_file("${made}/changelog.gz" usr/share/doc/streamld)
streamld_debian_file("${debian}/copyright" usr/share/doc/streamld)
foreach(library IN ITEMS libre2 liburing)
  streamld_debian_file(/usr/share/doc/${library}-dev/copyright usr/share/doc/streamld RENAME copyright.${library})
endforeach()
install(DIRECTORY "${made}/manual/" DESTINATION usr/share/doc/streamld COMPONENT debian EXCLUDE_FROM_ALL)
streamld_debian_file("${made}/nginx.conf" usr/share/streamld)
streamld_debian_file("${completion}/streamld.bash" usr/share/bash-completion/completions RENAME streamld)
streamld_debian_file("${completion}/_streamld" usr/share/zsh/vendor-completions)

set(CPACK_GENERATOR DEB)
set(CPACK_INSTALL_CMAKE_PROJECTS "${PROJECT_BINARY_DIR};streamld;debian;/")
set(CPACK_PACKAGING_INSTALL_PREFIX /)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE
)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_NAME streamld)
set(CPACK_PACKAGE_CONTACT "The streamld authors <streamld@streamld.example>")

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_VERSION "${STREAMLD_PACKAGE_VERSION}")
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION
    "streamld stores streams of events in SQLite or Postgres. Applications publish
events over HTTP, over WebSocket or with SQL. Clients read the events live, or
resume from an earlier point, over Server-Sent Events, WebSocket, long-polling
or NDJSON."
)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
# libcurl only recommends the certificates, without which a mirror trusts no https:// upstream.
set(CPACK_DEBIAN_PACKAGE_DEPENDS "adduser, ca-certificates")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "postgresql, sqlite3")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
    "${debian}/conffiles;${debian}/postinst;${debian}/prerm;${debian}/postrm"
)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
