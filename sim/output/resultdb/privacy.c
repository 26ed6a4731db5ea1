#include "resultdb/privacy.h"

#include <sys/stat.h>

#include "impl.h"

void resultdb_make_private(struct resultdb *store)
{
    (void)chmod(sqlite3_db_filename(store->db, "main"), S_IRUSR | S_IWUSR);
}

void resultdb_inherit_privacy(struct resultdb *store)
{
    int64_t charts = 0;
    const int err =
        resultdb_ask(store,
                     "SELECT count(*) FROM other.run "
                     "WHERE json_valid(knobs) AND json_type(knobs, '$.chart') IS NOT NULL",
                     &charts);
    if (err == 0 && charts > 0) {
        resultdb_make_private(store);
    }
}
