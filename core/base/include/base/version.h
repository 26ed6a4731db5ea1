/* The release of Quorate. Only people read it: clients see etcd's version, and members compare
 * their feature levels. CMakeLists.txt takes the number from here. */
#ifndef BASE_VERSION_H
#define BASE_VERSION_H

#define QUORATE_VERSION "0.13.0"

#endif
