package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.pools.OpenPool;
import io.lumeo.pools.PoolAccess;
import io.lumeo.pools.PoolSystem;
import io.lumeo.pools.Turn;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.ForwardingSystem;
import io.lumeo.storage.IoFailures;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.content.VolumeInspector;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.thin.volume.PoolFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// The `StorageSystem` for a pool directory. It uses the pool's server if one is running, and
/// otherwise the pool's files. The choice is made per call, so a server may start or stop between
/// calls. Thread-safe.
public final class DirectoryPool extends ForwardingSystem {
  private final Path directory;
  private final PoolSystem local;

  /// The server found by the last call, if any.
  private volatile Optional<RemoteSystem> remote = Optional.empty();

  /// The server to use while the pool is [kept open][#keepOpen].
  private volatile Optional<RemoteSystem> kept = Optional.empty();

  /// @param host inspects the pool's volumes
  /// @param state the directory for locks and for the journal of changes made without a server
  public DirectoryPool(
      String name,
      Path directory,
      VolumeInspector host,
      Path state,
      InstantSource clock,
      RandomGenerator random) {
    this(
        directory,
        new PoolSystem(name, files(directory), new ServingInspector(host), state, clock, random));
  }

  private DirectoryPool(Path directory, PoolSystem local) {
    super(local);
    this.directory = directory;
    this.local = local;
  }

  /// Creates a system that does not support inspections.
  public DirectoryPool(
      String name, Path directory, Path state, InstantSource clock, RandomGenerator random) {
    this(name, directory, VolumeInspector.NONE, state, clock, random);
  }

  /// The files of a directory's pool. Opening waits for other commands, but not for a server.
  public static PoolAccess files(Path directory) {
    return new PoolAccess() {
      @Override
      public OpenPool connect() throws IOException {
        return Turn.await(() -> openUnlessServed(directory))
            .orElseThrow(() ->
                new StorageException.Busy(
                    "a server has just opened the pool in %s; try again".formatted(directory)));
      }

      @Override
      public List<String> options() {
        return List.of("--dir", directory.toString());
      }
    };
  }

  private static Optional<OpenPool> openUnlessServed(Path directory) throws IOException {
    if (RunningServer.find(directory).isPresent()) {
      return Optional.empty();
    }
    var files = PoolFiles.in(directory);
    if (Files.notExists(files.metadata()) && !files.hasLostMetadata()) {
      throw new StorageException.NotFound(
          "no pool found in %s".formatted(directory),
          RemedyAction.SERVE_POOL
              .of(directory)
              .withInstruction(
                  "create one with '{command}', or specify its directory with --dir or as"
                      + " the host's 'directory' in the configuration"));
    }
    return Optional.of(OpenPool.open(files));
  }

  @Override
  protected <T> T forward(Operation<T> operation) throws StorageFailure {
    var server = findServer();
    if (server.isPresent()) {
      return operation.on(server.get());
    }
    try {
      return operation.on(local);
    } catch (StorageFailure.Busy busy) {
      // A starting server may have locked the files.
      return operation.on(findServer().orElseThrow(() -> busy));
    }
  }

  private Optional<RemoteSystem> findServer() throws StorageFailure {
    try {
      var server = kept;
      return server.isPresent() ? server : lookForServer();
    } catch (IOException e) {
      throw IoFailures.of("reach the pool of " + name(), e);
    }
  }

  private Optional<RemoteSystem> lookForServer() throws IOException {
    var found =
        ServerClient.find(directory)
            .map(server ->
                new RemoteSystem(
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
    var server = lookForServer();
    if (server.isEmpty()) {
      try {
        return local.keepOpen();
      } catch (StorageException.Busy busy) {
        server = Optional.of(lookForServer().orElseThrow(() -> busy));
      }
    }
    kept = server;
    return () -> kept = Optional.empty();
  }

  @Override
  public Plan preview(Change change) throws StorageFailure {
    var server = remote;
    return server.isPresent() ? server.get().preview(change) : local.preview(change);
  }

  @Override
  public Outcome apply(Plan plan, ProgressMonitor progress) throws StorageFailure {
    return change(target -> target.apply(plan, progress));
  }

  @Override
  public Outcome finish(UnfinishedPlan half, ProgressMonitor progress) throws StorageFailure {
    return change(target -> target.finish(half, progress));
  }

  @Override
  public Outcome undo(UnfinishedPlan half, ProgressMonitor progress) throws StorageFailure {
    return change(target -> target.undo(half, progress));
  }

  /// The caller may rely on the server to audit the change, so there is no fallback to the files.
  private Outcome change(Operation<Outcome> change) throws StorageFailure {
    boolean wasServed = recordsChanges();
    return forward(target -> {
      if (wasServed && target.equals(local)) {
        throw new StorageFailure.Moved(
            "the server for %s stopped after the change was planned; plan again"
                .formatted(directory));
      }
      return change.on(target);
    });
  }
}
