package io.lumeo.server.generation;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.BoundedProbes;
import io.lumeo.nbd.ExportBindings;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Refuses to serve an older copy of a pool while a client of the pool may still reconnect.
/// Thread-safe.
///
/// A served pool gets a new [PoolGeneration] after writes. Each is stored first in the pool, and
/// then outside it. A pool that is behind such a record has therefore been reverted.
///
/// No I/O of a client waits for this class. A record that cannot be read or written is logged:
/// serving a volume depends on nothing but its storage.
public final class PoolRevertGuard implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(PoolRevertGuard.class.getName());
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /// The places outside a pool at which its generation is recorded.
  ///
  /// @param memory has the [ExportBindings] too. A revert of the whole machine's file system leaves
  ///   it alone
  /// @param state survives a reboot, which only the clients on other machines do
  public record RecordDirectories(Path memory, Optional<Path> state) {}

  /// What a new generation depends on.
  private record PoolActivity(PoolFiles files, long diskWrites, List<String> holders) {}

  @FunctionalInterface
  private interface FileAccess {
    void run() throws IOException;
  }

  private final ThinVolumeManager volumes;
  private final RecordDirectories directories;
  private final BoundedProbes probes = new BoundedProbes(TIMEOUT);
  private final Set<Path> failing = ConcurrentHashMap.newKeySet();
  private final Semaphore wakeUps = new Semaphore(0);

  // Guarded by this.
  private List<PoolGeneration> earlier = List.of();
  private PoolGeneration current = new PoolGeneration(new SecureRandom().nextLong(), 0, false);
  private @Nullable PoolActivity recorded;

  /// The newest generation that the pool is known to have.
  private Optional<PoolGeneration> stored = Optional.empty();

  private PoolRevertGuard(ThinVolumeManager volumes, RecordDirectories directories) {
    this.volumes = volumes;
    this.directories = directories;
  }

  /// Checks an open pool, and begins its session. Call it before any client can connect.
  ///
  /// @throws StorageException.Refused if it may lack writes on which a client relies
  public static PoolRevertGuard open(ThinVolumeManager volumes, RecordDirectories directories)
      throws IOException {
    var guard = new PoolRevertGuard(volumes, directories);
    guard.begin();
    return guard;
  }

  /// Calls [#recordChanges] once a second, until it is closed.
  public void start() {
    Thread.ofPlatform().daemon().name("lumeo-generation").start(this::run);
  }

  /// Has new holders recorded without delay. Does not block.
  public void wake() {
    wakeUps.release();
  }

  /// Ends the session. No client may write any more, and the pool must still be open.
  @Override
  public synchronized void close() {
    if (!current.isFinal()) {
      var activity = activity();
      record(activity, true);
      if (!hasClients(activity)) {
        deleteRecords(activity.files);
      }
      wake();
    }
  }

  private synchronized void begin() throws IOException {
    var files = volumes.files();
    var problem = "is a copy that may lack";
    try {
      earlier = GenerationFile.read(files);
    } catch (StorageException.Denied untrusted) {
      throw untrusted;
    } catch (IOException e) {
      problem =
          "has an unreadable %s (%s), so it may lack"
              .formatted(files.generations().getFileName(), e.getMessage());
    }
    stored = earlier.stream().findFirst();
    var records = readRecords(files);
    var isBehind = false;
    var clients = new TreeSet<String>();
    for (var served : records.values()) {
      isBehind |= !served.isContainedIn(files, earlier);
      served.livingHolders().stream().map(VolumeHolder::describe).forEach(clients::add);
    }
    if (isBehind) {
      if (clients.isEmpty()) {
        clients.addAll(boundClients());
      }
      if (!clients.isEmpty()) {
        throw refusal(files, problem, clients, records.keySet());
      }
      deleteRecords(files); // in case that they cannot be replaced
    }
    record(activity(), false);
    directories.state.ifPresent(
        state -> attempt(state, () -> ServedGenerationStore.deleteObsolete(state)));
  }

  private static StorageException refusal(
      PoolFiles files, String problem, Set<String> clients, Set<Path> records) {
    return new StorageException.Refused(
        ("the pool in %s %s the last writes of %s; put the original back, or"
                + " stop those guests and unmount those volumes with --force, and start again; if"
                + " they are gone and still listed, delete %s")
            .formatted(
                files.metadata().toAbsolutePath().normalize().getParent(),
                problem,
                String.join(", ", clients),
                records.stream().map(Path::toString).collect(Collectors.joining(" and "))));
  }

  private Map<Path, ServedGeneration> readRecords(PoolFiles files) {
    var records = new LinkedHashMap<Path, ServedGeneration>();
    for (var store : stores(files)) {
      var found = new ConcurrentHashMap<Path, ServedGeneration>();
      attempt(
          store.directory(),
          () -> {
            for (var file : store.files()) {
              found.put(file, ServedGenerationStore.read(file));
            }
          });
      records.putAll(found);
    }
    return records;
  }

  private void run() {
    try {
      do {
        var _ = wakeUps.tryAcquire(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        wakeUps.drainPermits();
      } while (recordChanges());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Begins a new generation if the pool has changed and has clients. Returns false once the
  /// session has ended.
  synchronized boolean recordChanges() {
    if (current.isFinal()) {
      return false;
    }
    var activity = activity();
    var last = recorded;
    if (last == null
        || !activity.files.equals(last.files)
        || !activity.holders.equals(last.holders)
        || (activity.diskWrites != last.diskWrites && hasClients(activity))) {
      record(activity, false);
    }
    return true;
  }

  /// The activity is measured first, so that a write during this call causes another generation.
  private void record(PoolActivity activity, boolean endsSession) {
    var files = activity.files;
    var former = recorded == null ? null : recorded.files;
    current = current.next(endsSession);
    boolean isReadOnly = volumes.options().readOnly();
    boolean isStored = !isReadOnly && tryStore(files, former);
    if (isStored) {
      stored = Optional.of(current);
    }
    // Also after a failure, which may have advanced the file's change time.
    stored.ifPresent(generation -> writeRecords(generation, activity));
    if (isStored || isReadOnly) {
      recorded = activity;
      if (former != null && !former.equals(files)) {
        deleteRecords(former);
      }
    }
  }

  private void writeRecords(PoolGeneration generation, PoolActivity activity) {
    for (var store : stores(activity.files)) {
      attempt(
          store.directory(),
          () ->
              store.write(
                  new ServedGeneration(
                      generation,
                      ServedGeneration.FileIdentity.of(activity.files),
                      activity.holders)));
    }
  }

  /// Creates the file only in a new directory, and not in one that a move is emptying.
  private boolean tryStore(PoolFiles files, @Nullable PoolFiles former) {
    var generation = current;
    var sessions = earlier;
    return attempt(
        files.generations(),
        () -> {
          if (!files.equals(former)) {
            GenerationFile.create(files);
          }
          GenerationFile.write(files, generation, sessions);
        });
  }

  private void deleteRecords(PoolFiles files) {
    stores(files).forEach(store -> attempt(store.directory(), store::delete));
  }

  private PoolActivity activity() {
    return new PoolActivity(
        volumes.files(),
        volumes.diskCounters().values().stream().mapToLong(it -> it.writes().count()).sum(),
        volumes.holders().all().values().stream()
            .flatMap(holders -> holders.entries().stream())
            .map(holder -> holder.serialized().encode())
            .sorted()
            .toList());
  }

  private boolean hasClients(PoolActivity activity) {
    return !activity.holders.isEmpty() || !boundClients().isEmpty();
  }

  /// A client of this host that reconnects without `reconnect/` is no holder.
  private List<String> boundClients() {
    return new ExportBindings(directories.memory).clientsOf(volumes.uuid() + "/");
  }

  private List<ServedGenerationStore> stores(PoolFiles files) {
    var all = new ArrayList<>(List.of(directories.memory));
    directories.state.ifPresent(all::add);
    return all.stream().map(it -> ServedGenerationStore.of(it, volumes.uuid(), files)).toList();
  }

  /// Returns whether the access has succeeded in time. It is not tried while an earlier one to the
  /// same place hangs.
  private boolean attempt(Path place, FileAccess access) {
    var failure =
        probes
            .ask(
                place,
                () -> {
                  try {
                    access.run();
                    return Optional.<String>empty();
                  } catch (IOException e) {
                    return Optional.of(e.toString());
                  }
                })
            .orElse(Optional.of("it does not respond"));
    if (failure.isEmpty()) {
      failing.remove(place);
    } else if (failing.add(place)) {
      LOG.log(
          Level.INFO, "cannot use {0} for the generation of the pool: {1}", place, failure.get());
    }
    return failure.isEmpty();
  }
}
