/* Who may read a results file. */
#ifndef RESULTDB_PRIVACY_H
#define RESULTDB_PRIVACY_H

struct resultdb;

/* Leaves the file only to its owner, if its file system and its owner allow that. */
void resultdb_make_private(struct resultdb *store);
/* Does so if the file that is attached as `other` has a run of a chart. */
void resultdb_inherit_privacy(struct resultdb *store);

#endif
