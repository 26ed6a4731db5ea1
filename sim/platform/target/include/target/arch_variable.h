/* etcd 3.4 exits on arm64, even for --version, unless this variable names that architecture. It
 * then prints the variable's name. On x86-64, and in later versions, it has no effect. */
#ifndef TARGET_ARCH_VARIABLE_H
#define TARGET_ARCH_VARIABLE_H

#define ARCH_VARIABLE       "ETCD_UNSUPPORTED_ARCH"
#define ARCH_VARIABLE_VALUE "arm64"

#endif
