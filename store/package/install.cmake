# `cmake --install`: the store as a C++ library, for find_package(streamld) and the target streamld::store.

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

# What a program may include, and what these include themselves. Everything else in store/ may change.
set(public_headers
    cursor_verdict.hpp
    engine.hpp
    errors.hpp
    event.hpp
    job.hpp
    options.hpp
    requests.hpp
    retention.hpp
    schema_rule.hpp
    store.hpp
    tx_handle.hpp
)
list(TRANSFORM public_headers PREPEND "${PROJECT_SOURCE_DIR}/store/")
# A folder of our own, so that "store/" is nobody else's.
set(include_folder "${CMAKE_INSTALL_INCLUDEDIR}/streamld")
set(package_folder "${CMAKE_INSTALL_LIBDIR}/cmake/streamld")

set_target_properties(streamld_store PROPERTIES EXPORT_NAME store)
install(
  TARGETS streamld_store
  EXPORT streamld
  ARCHIVE COMPONENT library
  INCLUDES DESTINATION "${include_folder}"
)
install(FILES ${public_headers} DESTINATION "${include_folder}/store" COMPONENT library)
install(
  EXPORT streamld
  NAMESPACE streamld::
  FILE streamldTargets.cmake
  DESTINATION "${package_folder}"
  COMPONENT library
)

set(version_file "${PROJECT_BINARY_DIR}/generated/streamldConfigVersion.cmake")
# A program that follows the manual keeps working with later releases (docs/compatibility.md).
write_basic_package_version_file("${version_file}" COMPATIBILITY AnyNewerVersion)
install(
  FILES "${PROJECT_SOURCE_DIR}/store/package/streamldConfig.cmake" "${version_file}"
  DESTINATION "${package_folder}"
  COMPONENT library
)
