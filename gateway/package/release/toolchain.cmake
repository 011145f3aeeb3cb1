# The toolchain of the static executable. STREAMLD_TRIPLET names the target, such as aarch64-linux-gnu, and
# CMAKE_SYSROOT is the directory that make_sysroot has filled.

list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES STREAMLD_TRIPLET)
set(CMAKE_SYSTEM_NAME Linux)
string(REGEX MATCH "^[^-]+" CMAKE_SYSTEM_PROCESSOR "${STREAMLD_TRIPLET}")
# The caller names the compilers. They are not Debian's, so they do not know the directory of the architecture's headers.
foreach(language IN ITEMS C CXX)
  set(CMAKE_${language}_FLAGS_INIT "-idirafter ${CMAKE_SYSROOT}/usr/include/${STREAMLD_TRIPLET}")
endforeach()

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind IN ITEMS LIBRARY INCLUDE PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(libraries "${CMAKE_SYSROOT}/usr/lib/${STREAMLD_TRIPLET}")
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${CMAKE_SYSROOT}")
set(ENV{PKG_CONFIG_LIBDIR} "${libraries}/pkgconfig")

# -B selects the sysroot's glibc. The cross compiler's own copy gets no security updates.
set(CMAKE_EXE_LINKER_FLAGS_INIT "-static-pie -B${libraries} -Wl,--gc-sections")
set(STREAMLD_STATIC ON)
