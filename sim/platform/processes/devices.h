/* Sets up the devices, addresses and routes of the calling process's network namespace, by netlink.
 * All functions return a negative errno if they fail. */
#ifndef PROCESSES_DEVICES_H
#define PROCESSES_DEVICES_H

#include <stdint.h>

/* The hardware address of the device in every namespace. No device uses ARP. */
#define DEVICE_ADDRESS   \
    {                    \
        2, 0, 0, 0, 0, 1 \
    }

/* Adds a veth device whose other end has this name, in the namespace `hub`. Returns 0. */
int devices_add_pair(const char *name, int hub);
/* Gives the namespace these addresses in place of 127.0.0.1, and routes that to the veth device.
 * Returns 0. */
int devices_configure(uint32_t address, uint8_t prefix_len);
/* Returns the index of the device. */
int devices_bring_up(const char *name);

#endif
