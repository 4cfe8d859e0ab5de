package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolHandoverRequest;
import io.lumeo.pools.PoolLockWaiter;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingPlanRecovery;
import io.lumeo.storage.ForwardingScrubAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.ForwardingRangeChannel;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.thin.volume.PoolFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// The `StorageSystem` for a pool directory. It uses the pool's server if one is running, and
/// otherwise the pool's files. The choice is made per call, so a server may start or stop between
/// calls. A server that starts during a call or a transfer takes the pool, and the work continues
/// through it. Thread-safe.
public final class DirectoryPoolStorageSystem extends ForwardingStorageSystem {
  /// How long a server that has taken the pool may need to start its API.
  private static final Duration SERVER_START = Duration.ofMinutes(1);

  private final Path directory;
  private final PoolStorageSystem local;

  /// The server found by the last call, if any.
  private volatile Optional<RemotePoolStorageSystem> remote = Optional.empty();

  /// The server to use while the pool is [kept open][#keepOpen].
  private volatile Optional<RemotePoolStorageSystem> pinnedServer = Optional.empty();

  /// @param host inspects the pool's volumes
  /// @param state the directory for locks and for the journal of changes made without a server
  public DirectoryPoolStorageSystem(
      String name,
      Path directory,
      VolumeFileSystemInspector host,
      Path state,
      InstantSource clock,
      RandomGenerator random) {
    this(
        directory,
        new PoolStorageSystem(
            name, files(directory), new NbdOverlayInspector(host), state, clock, random));
  }

  private DirectoryPoolStorageSystem(Path directory, PoolStorageSystem local) {
    super(local);
    this.directory = directory;
    this.local = local;
  }

  /// Creates a system that does not support inspections.
  public DirectoryPoolStorageSystem(
      String name, Path directory, Path state, InstantSource clock, RandomGenerator random) {
    this(name, directory, VolumeFileSystemInspector.NONE, state, clock, random);
  }

  /// The files of a directory's pool. Opening waits for other commands, but not for a server.
  public static PoolConnector files(Path directory) {
    return new PoolConnector() {
      @Override
      public PoolHandle connect() throws IOException {
        return PoolLockWaiter.await(() -> openUnlessServed(directory))
            .orElseThrow(() ->
                new StorageException.Busy(
                    "a server has just opened the pool in %s; try again".formatted(directory)));
      }

      @Override
      public Optional<Path> directory() {
        return Optional.of(directory);
      }

      @Override
      public boolean yieldsToServer() {
        return true;
      }

      @Override
      public List<String> options() {
        return List.of("--dir", directory.toString());
      }
    };
  }

  private static Optional<PoolHandle> openUnlessServed(Path directory) throws IOException {
    if (RunningServerInfo.find(directory).isPresent()) {
      return Optional.empty();
    }
    var files = PoolFiles.in(directory);
    if (Files.notExists(files.metadata()) && !files.hasLostMetadata()) {
      PoolLocationRecord.requireMounted(directory);
      throw new StorageException.NotFound(
          "no pool found in %s".formatted(directory),
          RemedyAction.SERVE_POOL
              .of(directory)
              .withInstruction(
                  "create one with '{command}', or specify its directory with --dir or as"
                      + " the host's 'directory' in the configuration"));
    }
    if (PoolHandoverRequest.isPending(files)) {
      throw new StorageException.Busy(
          "a starting server is waiting for the pool in %s; see its log, and try again"
              .formatted(directory));
    }
    return Optional.of(PoolHandle.open(files));
  }

  @Override
  protected <T> T forward(Operation<T> operation) throws StorageException {
    var server = findServer();
    if (server.isPresent()) {
      try {
        return operation.apply(server.get());
      } catch (StorageException.Unavailable stopped) {
        pinnedServer = Optional.empty(); // its successor may have another address or token
        throw stopped;
      }
    }
    try {
      return operation.apply(local);
    } catch (StorageException.Busy busy) {
      // A starting server may have locked the files.
      return operation.apply(awaitServer(busy));
    }
  }

  private RemotePoolStorageSystem awaitServer(StorageException.Busy busy) throws StorageException {
    var waiting = new RetryWindow(SERVER_START, Duration.ofMillis(100));
    var server = findServer();
    while (server.isEmpty() && local.isHandedOver() && waiting.awaitNextAttempt()) {
      server = findServer();
    }
    return server.orElseThrow(() -> busy);
  }

  @Override
  public VolumeDataAccess data() {
    return new ResumingDataAccess();
  }

  @Override
  public ScrubAccess scrub() {
    return new ResumingScrubAccess();
  }

  private Optional<RemotePoolStorageSystem> findServer() throws StorageException {
    try {
      var server = pinnedServer;
      return server.isPresent() ? server : discoverServer();
    } catch (IOException e) {
      throw StorageException.withContext("reach the pool of " + name(), e);
    }
  }

  private Optional<RemotePoolStorageSystem> discoverServer() throws IOException {
    var found =
        PoolServerClient.find(directory)
            .map(server ->
                new RemotePoolStorageSystem(
                    name(), server, pool -> local.inspectionsThrough(pool, server::open)));
    remote = found;
    return found;
  }

  @Override
  public boolean recordsChanges() {
    return remote.isPresent();
  }

  @Override
  public Closeable keepOpen() throws IOException {
    var server = discoverServer();
    if (server.isEmpty()) {
      try {
        return local.keepOpen();
      } catch (StorageException.Busy busy) {
        server = Optional.of(discoverServer().orElseThrow(() -> busy));
      }
    }
    pinnedServer = server;
    return () -> pinnedServer = Optional.empty();
  }

  @Override
  public Plan preview(Change change) throws StorageException {
    var server = remote;
    return server.isPresent() ? server.get().preview(change) : local.preview(change);
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return change(target -> target.apply(plan, progress));
  }

  @Override
  public PlanRecovery recovery() {
    return new ForwardingPlanRecovery(this::forward) {
      @Override
      public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
          throws StorageException {
        return change(target -> target.recovery().resume(unfinished, progress));
      }

      @Override
      public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
          throws StorageException {
        return change(target -> target.recovery().undo(unfinished, progress));
      }
    };
  }

  /// The caller may rely on the server to audit the change, so there is no fallback to the files.
  private PlanOutcome change(Operation<PlanOutcome> change) throws StorageException {
    boolean wasServed = recordsChanges();
    return forward(target -> {
      if (wasServed && target.equals(local)) {
        throw new StorageException.StalePlan(
            "the server for %s stopped after the change was planned; plan again"
                .formatted(directory));
      }
      return change.apply(target);
    });
  }

  /// A channel to the pool's files that continues through a server that takes them.
  private final class ResumingChannel extends ForwardingRangeChannel {
    private final String volume;
    private final List<VolumeRange> parts;
    private final boolean writable;
    private volatile VolumeRangeChannel current;

    ResumingChannel(
        VolumeRangeChannel first, String volume, List<VolumeRange> parts, boolean writable) {
      super(first.sizeBytes());
      this.current = first;
      this.volume = volume;
      this.parts = parts;
      this.writable = writable;
    }

    @Override
    public void close() throws StorageException {
      current.close();
    }

    @Override
    protected <T> T forward(ChannelCall<T> call) throws StorageException {
      var channel = current;
      try {
        return call.apply(channel);
      } catch (StorageException.Busy busy) {
        return call.apply(replace(channel, busy));
      }
    }

    @Override
    public boolean allowsConcurrentReads() {
      return current.allowsConcurrentReads();
    }

    private synchronized VolumeRangeChannel replace(
        VolumeRangeChannel failed, StorageException.Busy busy) throws StorageException {
      if (current.equals(failed)) {
        var server = awaitServer(busy);
        if (server
            .inventory()
            .volume(volume)
            .filter(it -> it.isSnapshot() || it.isIncompleteCopy())
            .isEmpty()) {
          throw busy; // the server's clients may have changed it
        }
        current = server.data().open(volume, parts, writable);
        failed.close();
      }
      return current;
    }
  }

  /// Continues a transfer through a server that takes the pool.
  private final class ResumingDataAccess extends ForwardingDataAccess {
    ResumingDataAccess() {
      super(DirectoryPoolStorageSystem.this::forward);
    }

    @Override
    public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
        throws StorageException {
      return forward(target -> {
        var channel = target.data().open(volume, parts, writable);
        return target.equals(local)
            ? new ResumingChannel(channel, volume, parts, writable)
            : channel;
      });
    }

    /// Inspects a snapshot. It is not repeated if a server takes over, because it runs the user's
    /// commands.
    @Override
    public SnapshotInspectionReport inspect(
        SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
      var server = findServer();
      return server.isPresent()
          ? server.get().data().inspect(request, progress)
          : local.data().inspect(request, progress);
    }
  }

  /// Continues a scan of mappings through a server that takes the pool.
  private final class ResumingScrubAccess extends ForwardingScrubAccess {
    ResumingScrubAccess() {
      super(DirectoryPoolStorageSystem.this::forward);
    }

    /// Visits each mapping once, also if a server takes over.
    @Override
    public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
        throws StorageException {
      var next = new AtomicLong(range.offset());
      forward(target -> {
        if (next.get() < range.end()) {
          target
              .scrub()
              .mappings(
                  volume,
                  new VolumeRange(next.get(), range.end() - next.get()),
                  mapping -> {
                    visitor.accept(mapping);
                    next.set(mapping.end());
                  });
        }
        return true;
      });
    }
  }
}
