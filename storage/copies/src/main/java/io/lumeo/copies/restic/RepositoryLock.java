package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A lock file in restic's format. Any number of processes can hold a shared lock, or one an
/// exclusive lock. Thread-safe.
///
/// A process writes its lock and then reads all others, so of two that conflict, at least one gives
/// up. A stale lock is deleted, never ignored, so its holder notices at the next renewal.
///
/// The operations that free space must work in a repository that is too full for a lock. No backup
/// can start there either. They check the other locks, and write theirs at the first renewal that
/// can.
final class RepositoryLock implements AutoCloseable {
  static final Duration RENEW_AFTER = Duration.ofMinutes(5);
  static final Duration STALE_AFTER = Duration.ofMinutes(30);

  private static final int MAX_SCANS = 5;

  /// Lumeo's addition to the lock; see [LocalProcess#PID_SCOPE].
  private static final String PID_SCOPE = "lumeo_pid_scope";

  private final ResticRepository repository;
  private final boolean exclusive;
  private final boolean evenIfFull;

  /// Null while it does not fit.
  private @Nullable ResticId id;

  private Instant renewedAt;
  private boolean isLost;
  private boolean isClosed;

  /// Renews the lock while the holder waits for a slow source.
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

  private record Holder(
      boolean exclusive, String host, String user, int pid, String pidScope, Instant writtenAt) {
    static final Holder UNKNOWN =
        new Holder(true, "an unknown host", "", 0, "unknown", Instant.MAX);

    static Holder read(@Nullable Object json) throws InvalidJsonException {
      return new Holder(
          Objects.equals(Json.at(json, "exclusive"), true),
          ResticJson.textOrEmpty(json, "hostname"),
          ResticJson.textOrEmpty(json, "username"),
          ResticJson.number(json, "pid"),
          ResticJson.textOrEmpty(json, PID_SCOPE),
          timeOf(json));
    }

    private static Instant timeOf(@Nullable Object json) throws InvalidJsonException {
      try {
        return OffsetDateTime.parse(ResticJson.textOrEmpty(json, "time")).toInstant();
      } catch (DateTimeParseException _) {
        return Instant.MAX; // its age is unknown
      }
    }

    /// A suspended restic keeps its lock, because restic 0.14 would not notice the loss.
    boolean isStale(boolean isOld) {
      if (pidScope.isEmpty()
          && host.equals(LocalProcess.HOST)
          && LocalProcess.seesProcessesOf(user)) {
        var names = LocalProcess.namesOf(pid);
        return names
            .map(all ->
                all.isEmpty() || (isOld && all.stream().noneMatch(name -> name.contains("restic"))))
            .orElse(isOld);
      }
      return isOld || (pidScope.equals(LocalProcess.PID_SCOPE) && ProcessHandle.of(pid).isEmpty());
    }
  }

  private RepositoryLock(ResticRepository repository, boolean exclusive, boolean evenIfFull)
      throws StorageException {
    this.repository = repository;
    this.exclusive = exclusive;
    this.evenIfFull = evenIfFull;
    renewedAt = repository.now();
    id = tryWrite(renewedAt);
    try {
      checkOthers();
    } catch (StorageException failure) {
      try (var _ = this) {
        throw failure;
      }
    }
  }

  static RepositoryLock shared(ResticRepository repository) throws StorageException {
    return new RepositoryLock(repository, false, false).startTimer();
  }

  static RepositoryLock sharedEvenIfFull(ResticRepository repository) throws StorageException {
    return new RepositoryLock(repository, false, true).startTimer();
  }

  static RepositoryLock exclusiveEvenIfFull(ResticRepository repository) throws StorageException {
    return new RepositoryLock(repository, true, true).startTimer();
  }

  synchronized void requireWritten() throws OutOfSpace {
    if (id == null) {
      throw new OutOfSpace("%s is too full for a lock".formatted(repository.name()));
    }
  }

  /// Fails if the lock is lost, without a request unless a renewal is due.
  synchronized void renewIfDue() throws StorageException {
    if (isLost || Duration.between(renewedAt, repository.now()).abs().compareTo(RENEW_AFTER) >= 0) {
      renew();
    }
  }

  /// Confirms that the lock has been held without interruption.
  synchronized void renew() throws StorageException {
    var now = repository.now();
    var previous = id;
    var next = tryWrite(now);
    if (previous == null) {
      id = next;
      try {
        checkOthers();
      } catch (StorageException e) {
        isLost = true;
        throw e;
      }
    } else {
      isLost |= repository.store().getRange(FileKind.LOCK.key(previous), 0, 1).isEmpty();
      if (next != null) {
        id = next;
        repository.store().delete(FileKind.LOCK.key(previous));
      }
    }
    renewedAt = now;
    if (isLost) {
      throw new Busy(
          "the lock on %s has expired or was removed; run the command again"
              .formatted(repository.name()));
    }
  }

  /// Also works on an interrupted thread, or a cancelled operation would leave its lock.
  @Override
  public synchronized void close() throws StorageException {
    isClosed = true;
    timer.shutdown();

    boolean interrupted = Thread.interrupted();
    try {
      if (id != null) {
        repository.store().delete(FileKind.LOCK.key(id));
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private RepositoryLock startTimer() {
    var _ = timer.scheduleWithFixedDelay(this::renewInBackground, 1, 1, TimeUnit.MINUTES);
    return this;
  }

  private synchronized void renewInBackground() {
    try {
      if (!isClosed && !isLost) {
        renewIfDue();
      }
    } catch (StorageException _) {
      // The renewal stays due or the lock is lost, so the holder's own next call fails or succeeds
      // in its place.
    }
  }

  private @Nullable ResticId tryWrite(Instant now) throws StorageException {
    try {
      return write(now);
    } catch (OutOfSpace e) {
      if (!evenIfFull) {
        throw e;
      }
      return null;
    }
  }

  private ResticId write(Instant now) throws StorageException {
    return repository.save(
        FileKind.LOCK,
        Map.of(
            "time",
            now,
            "exclusive",
            exclusive,
            "hostname",
            LocalProcess.HOST,
            "username",
            LocalProcess.USER,
            "pid",
            ProcessHandle.current().pid(),
            PID_SCOPE,
            LocalProcess.PID_SCOPE));
  }

  /// A lock that is gone may have been renewed under another name, so the locks are listed again.
  private void checkOthers() throws StorageException {
    for (int scan = 0; scan < MAX_SCANS; scan++) {
      if (scanOthers()) {
        return;
      }
    }
    throw new Busy("the locks of %s keep changing; try again later".formatted(repository.name()));
  }

  /// Ages are measured by the store's clock, so the hosts' clocks need not agree. A store without
  /// times leaves only the time in the lock, which restic always uses.
  private boolean scanOthers() throws StorageException {
    var locks = repository.list(FileKind.LOCK);
    var own = locks.remove(id);
    if (own == null && id != null) {
      throw new CommandFailed(
          "%s does not list a lock that was just written; use a store with consistent listings"
              .formatted(repository.name()));
    }
    var now = own == null || !hasTime(own) ? repository.now() : own.modifiedAt();
    boolean complete = true;
    for (var other : locks.entrySet()) {
      var holder = holder(other.getKey()).orElse(null);
      if (holder == null) {
        complete = false;
      } else if (holder.isStale(
          writtenAt(other.getValue(), holder).isBefore(now.minus(STALE_AFTER)))) {
        repository.store().delete(other.getValue().key());
        complete = false;
      } else if (exclusive || holder.exclusive()) {
        throw new Busy(
            "%s is locked by process %d on %s; try again when it has finished; if it has died, its lock expires after %s"
                .formatted(
                    repository.name(),
                    holder.pid(),
                    HumanFormat.sanitize(holder.host()),
                    HumanFormat.duration(STALE_AFTER)));
      }
    }
    return complete;
  }

  private static Instant writtenAt(ObjectSummary file, Holder holder) {
    return hasTime(file) ? file.modifiedAt() : holder.writtenAt();
  }

  private static boolean hasTime(ObjectSummary file) {
    return !file.modifiedAt().equals(ObjectSummary.NO_TIME);
  }

  private Optional<Holder> holder(ResticId lock) throws StorageException {
    try {
      return repository.load(FileKind.LOCK, lock, Holder::read);
    } catch (Damaged _) {
      return Optional.of(Holder.UNKNOWN);
    }
  }
}
