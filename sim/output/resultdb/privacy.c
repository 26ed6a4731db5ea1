#include "resultdb/privacy.h"

#include <sys/stat.h>

#include "impl.h"

void resultdb_make_private(struct resultdb *store)
{
    (void)chmod(sqlite3_db_filename(store->db, "main"), S_IRUSR | S_IWUSR);
}
