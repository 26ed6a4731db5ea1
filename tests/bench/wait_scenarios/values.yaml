version: 2
scenario: values
about: Large values, which leave tens of megabytes in the data directory.
members: [n1]
load: {clients: 4, mix: {put: 1}, keys: {count: 5000}, values: 8KiB, rate: 500/s open}
until: 10s
