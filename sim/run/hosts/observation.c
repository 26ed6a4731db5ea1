/* What a machine needs so that the operator module can find the process behind a change. */
#include "impl.h"

#define PLUGINS "/usr/share/ansible/plugins"

void observation_install(struct host *host)
{
    host->files.reports_processes = true;
    files_add(host, PLUGINS "/callback/quorate.py", INSTALLED_TEXT, ansible_plugin);
    files_add(host, PLUGINS "/become/quorate.py", INSTALLED_TEXT, ansible_plugin);
}
