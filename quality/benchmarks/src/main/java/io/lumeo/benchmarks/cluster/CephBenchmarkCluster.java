package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.CephDaemons;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Ceph from Debian's programs: three monitors and four BlueStore OSDs on files, all in one
/// directory. `quality/benchmarks/ceph` has its configuration, and the client that manages it.
final class CephBenchmarkCluster implements VolumeClusterUnderTest {
  private static final int MONITORS = 3;
  private static final int OSDS = 4;

  /// The settings for authentication and encryption.
  enum Mode {
    SECURE("Ceph, secure", "secure.conf"),
    UNENCRYPTED("Ceph, unencrypted", "unencrypted.conf");

    final String title;
    private final String file;

    Mode(String title, String file) {
      this.title = title;
      this.file = file;
    }
  }

  private final Mode mode;
  private final Path sources;
  private final String configuration;
  private final CephDaemons daemons;

  CephBenchmarkCluster(Path root, Path directory, Mode mode) {
    this.mode = mode;
    this.sources = root.resolve("quality/benchmarks/ceph");
    this.daemons = new CephDaemons(directory, List.of());
    this.configuration = daemons.configuration().toString();
  }

  @Override
  public String name() {
    return mode.title;
  }

  @Override
  public boolean isPeer() {
    return true;
  }

  @Override
  public Duration start() throws IOException, InterruptedException {
    long began = System.nanoTime();
    var security = Files.readString(sources.resolve(mode.file));
    daemons.start(security + Files.readString(sources.resolve("ceph.conf")), MONITORS, OSDS);
    client("create-pool", Integer.toString(OSDS));
    return Duration.ofNanos(System.nanoTime() - began);
  }

  @Override
  public void create(String volume, long sizeBytes) throws IOException, InterruptedException {
    client("create", volume, Long.toString(sizeBytes));
  }

  @Override
  public void delete(String volume) throws IOException, InterruptedException {
    client("delete", volume);
  }

  /// Only the environment can tell fio where the configuration is.
  @Override
  public List<String> fio(String volume) {
    return List.of(
        "env",
        "CEPH_CONF=" + configuration,
        "fio",
        "--ioengine=rbd",
        "--pool=rbd",
        "--rbdname=" + volume);
  }

  /// With the client cache disabled, every acknowledged write is durable.
  @Override
  public List<String> durableWrites(int depth) {
    return List.of("--iodepth=" + depth);
  }

  @Override
  public Duration snapshot(String volume, String snapshot)
      throws IOException, InterruptedException {
    return Duration.ofNanos(Long.parseLong(client("snapshot", volume, snapshot)));
  }

  @Override
  public Duration clone(String volume, String snapshot, String clone)
      throws IOException, InterruptedException {
    return Duration.ofNanos(Long.parseLong(client("clone", volume, snapshot, clone)));
  }

  @Override
  public List<Long> masters() {
    return daemons.monitors().stream().map(ExternalTool.Background::pid).toList();
  }

  @Override
  public List<Long> datanodes() {
    return daemons.osds().stream().map(ExternalTool.Background::pid).toList();
  }

  @Override
  public List<Long> gateways() {
    return List.of();
  }

  @Override
  public long leader() throws IOException, InterruptedException {
    return daemons.monitors().get(Integer.parseInt(client("leader").substring(1))).pid();
  }

  @Override
  public long fullestDatanode() throws IOException, InterruptedException {
    return daemons.osds().get(Integer.parseInt(client("fullest"))).pid();
  }

  /// Marks the OSD out immediately; by default Ceph waits ten minutes.
  @Override
  public void awaitRepair(long killed) throws IOException, InterruptedException {
    client("replace", Integer.toString(datanodes().indexOf(killed)));
  }

  @Override
  public void close() {
    daemons.close();
  }

  /// Debian's Python, which has Ceph's modules.
  private String client(String... arguments) throws IOException, InterruptedException {
    var command =
        new ArrayList<>(
            List.of("/usr/bin/python3", sources.resolve("client.py").toString(), configuration));
    command.addAll(List.of(arguments));
    return BenchmarkSubprocess.run(command).strip();
  }
}
