package parley.android

import android.database.sqlite.SQLiteDatabase
import android.database.sqlite.SQLiteDatabaseLockedException
import android.database.sqlite.SQLiteException
import parley.*
import java.io.File

/** Android's own SQLite. Use it as `SqliteStorage(file, ::AndroidDatabase)`. */
class AndroidDatabase(file: File) : SqlDatabase {
    private val database = try {
        // With a write-ahead log, Android would open further connections, which the storage's lock excludes.
        open(file, SQLiteDatabase.CREATE_IF_NECESSARY).apply { disableWriteAheadLogging() }
    } catch (error: SQLiteException) {
        if (!error.isDamage) throw error
        open(file, SQLiteDatabase.OPEN_READONLY) // does not read the schema, so the storage can still salvage rows
    }

    override fun execute(sql: String, vararg arguments: String) = database.execSQL(sql, arguments)

    override fun query(sql: String): List<List<String>> = database.rawQuery(sql, null).use { rows ->
        buildList { while (rows.moveToNext()) add(List(rows.columnCount) { rows.getString(it).orEmpty() }) }
    }

    override fun close() = database.close()
}

/** Android reads the file while it opens it, and waits only 2.5 s for the lock. */
private fun open(file: File, flags: Int): SQLiteDatabase {
    val clock = ParleyClock()
    while (true) {
        try {
            // The default error handler would delete a damaged file, and the outbox with it.
            return SQLiteDatabase.openDatabase(file.path, null, flags or SQLiteDatabase.NO_LOCALIZED_COLLATORS) {}
        } catch (error: SQLiteDatabaseLockedException) {
            if (clock.elapsedMs >= LOCK_WAIT_MS) throw error
        }
    }
}
