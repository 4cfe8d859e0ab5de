package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/// A real in-process pool that counts its changes and can inject a fault at any of them.
final class FaultInjectingPool implements PoolConnector, AutoCloseable {
  static final long BLOCK = 64 << 10;
  static final long MIB = 1 << 20;
  static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  /// The fault to inject.
  enum Fault {
    /// The process dies just before the change.
    DIES_BEFORE,
    /// The process dies just after the change.
    DIES_AFTER,
    /// It is refused.
    FAILS,
    /// It is done, and the answer is lost.
    RESPONSE_LOST,
    /// It is not done, and from then on the server does not answer.
    SERVER_IS_GONE
  }

  interface Interference {
    void run() throws IOException;
  }

  /// Simulates the death of the process.
  static final class SimulatedCrash extends Error {
    private static final long serialVersionUID = 1;

    SimulatedCrash() {
      super("killed");
    }
  }

  final ThinVolumeManager volumes;
  final List<NbdExportView> exports = new ArrayList<>();
  private final Path directory;
  private Fault fault = Fault.FAILS;
  private int injectFaultAt = -1;
  private int changes;
  private boolean faultWasInjected;
  private boolean gone;
  int volumesRead;

  /// A concurrent action that runs between the last check and each change.
  Interference meanwhile = () -> {};

  Instant now = NOW;
  PoolStorageSystem system;

  FaultInjectingPool(Path directory) throws IOException {
    this.directory = directory;
    Files.createDirectories(directory);
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    volumes =
        ThinVolumeManager.create(
            PoolFiles.in(directory),
            new ThinVolumeManager.FormatOptions(BLOCK, 16 * MIB, 2 * MIB, options));
    system = another();
  }

  /// The same pool as another process sees it, after a crash of this one.
  PoolStorageSystem another() {
    InstantSource clock = () -> now;
    return new PoolStorageSystem("pool", this, directory.resolve("state"), clock, new Random(1));
  }

  /// Injects a fault at the given change, counted from 0 starting now.
  void injectFaultAt(int change, Fault what) {
    fault = what;
    injectFaultAt = change;
    changes = 0;
    faultWasInjected = false;
  }

  void clearFault() {
    injectFaultAt = -1;
    gone = false;
  }

  boolean faultWasInjected() {
    return faultWasInjected;
  }

  @Override
  public PoolHandle connect() throws IOException {
    return new PoolHandle(volumes, () -> List.copyOf(exports)) {
      @Override
      PoolSummary summary() throws IOException {
        if (gone) {
          throw new StorageException.Unavailable("the server does not answer");
        }
        return super.summary();
      }

      @Override
      List<NbdExportView> exports(List<ThinVolume> among) throws IOException {
        volumesRead += among.size();
        return super.exports(among);
      }

      @Override
      long run(PoolAction action, PoolState state, io.lumeo.thin.PoolProgressMonitor progress)
          throws IOException {
        boolean withFault = changes++ == injectFaultAt;
        if (withFault) {
          faultWasInjected = true;
          before();
        }
        meanwhile.run();
        long freed = super.run(action, state, progress);
        if (withFault) {
          after();
        }
        return freed;
      }

      @Override
      public void close() {} // it stays open, as in a server
    };
  }

  private void before() throws IOException {
    switch (fault) {
      case DIES_BEFORE -> throw new SimulatedCrash();
      case FAILS -> throw new StorageException.InvalidArgument("not today");
      case SERVER_IS_GONE -> {
        gone = true;
        throw new StorageException.Unavailable("the server does not answer");
      }
      case DIES_AFTER, RESPONSE_LOST -> {}
    }
  }

  private void after() throws IOException {
    switch (fault) {
      case DIES_AFTER -> throw new SimulatedCrash();
      case RESPONSE_LOST -> throw new StorageException.Unavailable("the answer was cut");
      case DIES_BEFORE, FAILS, SERVER_IS_GONE -> {}
    }
  }

  @Override
  public List<String> options() {
    return List.of("--dir", "/srv/pool");
  }

  PlanOutcome apply(Change change) throws StorageException {
    return apply(system.plan(change));
  }

  PlanOutcome apply(Plan plan) throws StorageException {
    return system.apply(plan, ProgressMonitor.none());
  }

  Volume volume(String name) throws StorageException {
    return system
        .inventory()
        .volume("pool/" + name)
        .orElseThrow(() -> new AssertionError("no volume " + name));
  }

  boolean has(String name) throws StorageException {
    return system.inventory().volume("pool/" + name).isPresent();
  }

  String uuid(String name) throws StorageException {
    return volume(name).uuid();
  }

  String pool() {
    return volumes.uuid().toString();
  }

  /// A volume that Lumeo made.
  String createManaged(String name) throws StorageException {
    apply(new Change.CreateVolume(pool(), name, MIB, tags()));
    return uuid(name);
  }

  /// A volume that a person made.
  String createUnmanaged(String name) throws IOException {
    volumes.createVolume(name, MIB, Set.of(), null, null);
    return uuid(name);
  }

  /// A snapshot that Lumeo made.
  String snapshot(String origin, String name) throws StorageException {
    apply(new Change.CreateSnapshot(uuid(origin), name, null, true, true, tags()));
    return uuid(name);
  }

  void write(String name, int value) throws IOException {
    try (var device = volumes.open(name)) {
      device.write(0, MemorySegment.ofArray(new byte[(int) BLOCK]).fill((byte) value));
      device.flush();
    }
  }

  int read(String name) throws IOException {
    try (var device = volumes.open(name)) {
      var one = MemorySegment.ofArray(new byte[1]);
      device.read(0, one);
      return one.get(ValueLayout.JAVA_BYTE, 0);
    }
  }

  /// Lets a client have the volume open.
  void connectClient(String name) {
    exports.add(
        new NbdExportView(
            name, null, null, MIB, false, 1, List.of("127.0.0.1:4711"), IoCountersView.NONE));
  }

  static SortedSet<String> tags(String... tags) {
    return new TreeSet<>(List.of(tags));
  }

  @Override
  public void close() throws IOException {
    volumes.close();
  }
}
