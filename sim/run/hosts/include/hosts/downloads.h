/* What a runbook has tried to download, although its machines have no internet. */
#ifndef HOSTS_DOWNLOADS_H
#define HOSTS_DOWNLOADS_H

struct hosts;

/* Returns a text that names a failed download and says what to do. NULL: there was none, or the
 * script has got another etcd in some other way. */
const char *hosts_missed_download(const struct hosts *hosts);

#endif
