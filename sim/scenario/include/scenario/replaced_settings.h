/* The settings of a configuration file that a run chooses itself. To run without them leaves
 * nothing untested that a run could test. */
#ifndef SCENARIO_REPLACED_SETTINGS_H
#define SCENARIO_REPLACED_SETTINGS_H

enum replacement {
    REPLACED_PLACE,
    REPLACED_TLS,
    REPLACED_LOGGING,
    NOT_REPLACED
};

/* Takes the name of a flag. One that etcd does not have is not replaced. */
enum replacement replacement_of(const char *name);
const char *replacement_reason(enum replacement replacement);

#endif
