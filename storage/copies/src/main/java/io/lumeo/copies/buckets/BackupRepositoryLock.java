package io.lumeo.copies.buckets;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.copies.buckets.ObjectStore.ObjectSummary;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Busy;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/// A lock that prevents a deletion from freeing chunks that a running backup needs. It is shared
/// for backups and exclusive for deletions. Not thread-safe.
///
/// Each holder writes a lock object and then lists the others, so at least one of two contenders
/// sees the other. A lock object that is stale by the store's clock is removed by the process that
/// it blocks.
final class BackupRepositoryLock implements AutoCloseable {
  static final Duration STALE_AFTER = Duration.ofMinutes(30);

  private static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(5);
  private static final String LOCKS = "locks/";
  private static final Pattern KEY =
      Pattern.compile(LOCKS + "(copy|delete)-[0-9a-f]{16}-\\d{1,10}");

  private final ObjectStore store;
  private final Kind kind;
  private final InstantSource clock;
  private final String keyPrefix;
  private int generation;
  private Instant renewedAt;

  enum Kind {
    COPY,
    DELETE
  }

  private BackupRepositoryLock(ObjectStore store, Kind kind, InstantSource clock, long id) {
    this.store = store;
    this.kind = kind;
    this.clock = clock;
    keyPrefix = "%s%s-%016x-".formatted(LOCKS, JsonRecordMapper.enumName(kind), id);
    renewedAt = clock.instant();
  }

  /// @throws Busy if a conflicting lock is held
  static BackupRepositoryLock acquire(
      ObjectStore store, Kind kind, InstantSource clock, RandomGenerator random)
      throws StorageSystemException {
    var lock = new BackupRepositoryLock(store, kind, clock, random.nextLong());
    store.put(lock.key(), new byte[0]);
    try {
      lock.checkConflicts();
      return lock;
    } catch (StorageSystemException failure) {
      try (lock) {
        throw failure;
      }
    }
  }

  /// Renews the lock if the renewal interval has passed.
  void renewIfDue() throws StorageSystemException {
    if (Duration.between(renewedAt, clock.instant()).abs().compareTo(RENEWAL_INTERVAL) >= 0) {
      renew();
    }
  }

  /// Renews the lock and verifies that it was held continuously. The new object is written before
  /// the old one is checked, so a process that removes the old one later sees the new one.
  ///
  /// @throws Busy if another process removed the lock as stale
  void renew() throws StorageSystemException {
    var old = key();
    generation++;
    renewedAt = clock.instant();
    store.put(key(), new byte[0]);
    if (store.get(old, 0).isEmpty()) {
      throw lockLost();
    }
    store.delete(old);
  }

  @Override
  public void close() throws StorageSystemException {
    for (var object : store.list(keyPrefix)) { // two, if renewing has failed
      if (KEY.matcher(object.key()).matches()) {
        store.delete(object.key());
      }
    }
  }

  private String key() {
    return keyPrefix + generation;
  }

  /// Lists again after removing stale locks, whose holders may just have renewed them.
  private void checkConflicts() throws StorageSystemException {
    var stale = staleConflicts();
    for (var other : stale) {
      store.delete(other.key());
    }
    var left = stale.isEmpty() ? stale : staleConflicts();
    if (!left.isEmpty()) {
      throw busy(left.getFirst());
    }
  }

  /// The conflicting locks, which must all be stale.
  private List<ObjectSummary> staleConflicts() throws StorageSystemException {
    var all = store.list(LOCKS);
    var own =
        all.stream().filter(one -> one.key().equals(key())).findAny().orElseThrow(this::lockLost);
    var others =
        all.stream()
            .filter(one -> KEY.matcher(one.key()).matches() && !one.equals(own))
            .filter(one -> kind == Kind.DELETE || isDeleteLock(one))
            .toList();
    for (var other : others) {
      if (Duration.between(other.modifiedAt(), own.modifiedAt()).compareTo(STALE_AFTER) < 0) {
        throw busy(other);
      }
    }
    return others;
  }

  private static boolean isDeleteLock(ObjectSummary lock) {
    return lock.key().startsWith(LOCKS + JsonRecordMapper.enumName(Kind.DELETE));
  }

  private Busy busy(ObjectSummary other) {
    return new Busy(
        ("a %s is running in %s (last active at %s); retry when it has finished; if it was"
                + " killed, its lock expires %d minutes after its last activity")
            .formatted(
                isDeleteLock(other) ? "deletion" : "backup",
                store.name(),
                other.modifiedAt(),
                STALE_AFTER.toMinutes()));
  }

  private Busy lockLost() {
    return new Busy(
        ("this command lost its lock in %s (a lock expires after %d minutes without"
                + " activity); run it again")
            .formatted(store.name(), STALE_AFTER.toMinutes()));
  }
}
