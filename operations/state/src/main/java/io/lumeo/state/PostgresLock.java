package io.lumeo.state;

import org.jdbi.v3.core.Handle;

/// The PostgreSQL advisory locks that coordinate processes. The server frees them when a session
/// ends, however it ends.
enum PostgresLock {
  /// Held by the owner.
  OWNER(1),
  /// Held by the owner once its identity can be read.
  OWNER_PUBLISHED(2),
  /// Held by the writing transaction.
  WRITING(3);

  /// The key space, to avoid other programs' locks: "Lume".
  private static final int KEY_SPACE = 0x4C756D65;

  private final int number;

  PostgresLock(int number) {
    this.number = number;
  }

  /// Tries to take it for this session; returns whether it is held.
  boolean tryAcquire(Handle handle) {
    return handle
        .select("SELECT pg_try_advisory_lock(?, ?)", KEY_SPACE, number)
        .mapTo(Boolean.class)
        .one();
  }

  /// Waits for it, and holds it until the transaction ends.
  void awaitInTransaction(Handle handle) {
    handle
        .select("SELECT 1 FROM pg_advisory_xact_lock(?, ?)", KEY_SPACE, number)
        .mapTo(Integer.class)
        .one();
  }

  /// Whether any session has it.
  boolean isHeld(Handle handle) {
    return handle
            .select(
                "SELECT count(*) FROM pg_locks l JOIN pg_database d ON d.oid = l.database WHERE"
                    + " l.locktype = 'advisory' AND l.granted AND d.datname = current_database()"
                    + " AND l.classid = %d AND l.objid = %d AND l.objsubid = 2"
                        .formatted(KEY_SPACE, number))
            .mapTo(Integer.class)
            .one()
        > 0;
  }

  static void releaseAll(Handle handle) {
    handle.select("SELECT 1 FROM pg_advisory_unlock_all()").mapTo(Integer.class).one();
  }
}
