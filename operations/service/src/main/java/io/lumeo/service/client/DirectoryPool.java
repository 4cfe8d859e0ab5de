package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.common.Progress;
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

/// The pool of a directory as a `StorageSystem`: its server while one runs, else its files. That is
/// decided at each use, so a server may start and stop in between. Safe for use by several threads.
public final class DirectoryPool extends ForwardingSystem {
  private final Path directory;
  private final PoolSystem local;

  /// What the last use found; empty if it found no server.
  private volatile Optional<RemoteSystem> remote = Optional.empty();

  /// The server that was found for as long as the pool is [kept open][#keepOpen].
  private volatile Optional<RemoteSystem> kept = Optional.empty();

  /// @param host looks into its volumes
  /// @param state keeps the locks, and the journal of what is done without a server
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

  /// One whose volumes are not looked into.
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
                    "a server has just opened the pool of %s; try again".formatted(directory)));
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
          "there is no pool in %s".formatted(directory),
          RemedyAction.SERVE_POOL
              .of(directory)
              .withInstruction(
                  "make one with '{command}', or name its directory: with --dir, or as the host's 'directory' in the configuration"));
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
      // A server that was starting may be what has the files.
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
  public Outcome apply(Plan plan, Progress progress) throws StorageFailure {
    return change(target -> target.apply(plan, progress));
  }

  @Override
  public Outcome finish(UnfinishedPlan half, Progress progress) throws StorageFailure {
    return change(target -> target.finish(half, progress));
  }

  @Override
  public Outcome undo(UnfinishedPlan half, Progress progress) throws StorageFailure {
    return change(target -> target.undo(half, progress));
  }

  /// The caller may count on the server to record the change, so it is not made without it.
  private Outcome change(Operation<Outcome> change) throws StorageFailure {
    boolean wasServed = recordsChanges();
    return forward(target -> {
      if (wasServed && target.equals(local)) {
        throw new StorageFailure.Moved(
            "the server of %s has stopped since the plan was made; plan again"
                .formatted(directory));
      }
      return change.on(target);
    });
  }
}
