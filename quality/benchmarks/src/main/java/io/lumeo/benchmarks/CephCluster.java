package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Ceph from Debian's programs: three monitors and four BlueStore OSDs on files, all in one folder.
/// `quality/benchmarks/ceph` has its configuration, and the client that manages it.
final class CephCluster implements VolumeCluster {
  private static final int MONITORS = 3;
  private static final int OSDS = 4;
  private static final int FIRST_PORT = 23_300;

  private final Path sources;
  private final Path folder;
  private final String configuration;
  private final List<Program> monitors = new ArrayList<>();
  private final List<Program> osds = new ArrayList<>();

  CephCluster(Path root, Path folder) {
    this.sources = root.resolve("quality/benchmarks/ceph");
    this.folder = folder;
    this.configuration = folder.resolve("ceph.conf").toString();
  }

  @Override
  public String name() {
    return "Ceph";
  }

  @Override
  public Duration start() throws IOException, InterruptedException {
    long began = System.nanoTime();
    startMonitors();
    startOsds();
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

  /// With the client's cache off, every write is durable when it is answered.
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
    return monitors.stream().map(Program::pid).toList();
  }

  @Override
  public List<Long> datanodes() {
    return osds.stream().map(Program::pid).toList();
  }

  @Override
  public List<Long> gateways() {
    return List.of();
  }

  @Override
  public long leader() throws IOException, InterruptedException {
    return monitors.get(Integer.parseInt(client("leader").substring(1))).pid();
  }

  @Override
  public long fullestDatanode() throws IOException, InterruptedException {
    return osds.get(Integer.parseInt(client("fullest"))).pid();
  }

  /// By itself Ceph would wait ten minutes for the OSD: it is marked out at once.
  @Override
  public void awaitRepair(long killed) throws IOException, InterruptedException {
    client("replace", Integer.toString(datanodes().indexOf(killed)));
  }

  @Override
  public void close() {
    osds.forEach(Program::kill);
    monitors.forEach(Program::kill);
  }

  private void startMonitors() throws IOException, InterruptedException {
    var uuid = UUID.randomUUID().toString();
    var addresses =
        IntStream.range(0, MONITORS)
            .mapToObj(number -> "[v2:127.0.0.1:%d]".formatted(FIRST_PORT + number))
            .toList();
    Files.writeString(
        Path.of(configuration),
        Files.readString(sources.resolve("ceph.conf"))
            .replace("@UUID@", uuid)
            .replace("@MONITORS@", String.join(",", addresses))
            .replace("@FOLDER@", folder.toString()));
    var map = folder.resolve("monmap").toString();
    var making = command("monmaptool", "--create", "--fsid", uuid, map);
    for (int number = 0; number < MONITORS; number++) {
      making.addAll(List.of("--addv", "m" + number, addresses.get(number)));
    }
    Program.run(making);
    for (int number = 0; number < MONITORS; number++) {
      var id = "m" + number;
      Program.run(command("ceph-mon", "-i", id, "--mkfs", "--monmap", map));
      monitors.add(Program.launch(log("mon." + id), command("ceph-mon", "-i", id, "-f")));
    }
  }

  /// Side by side, as Lumeo's datanodes start: each is a shell that becomes its OSD.
  private void startOsds() throws IOException, InterruptedException {
    var uuids = client("add-osds", Integer.toString(OSDS)).lines().toList();
    for (int number = 0; number < OSDS; number++) {
      Files.createDirectory(folder.resolve("osd." + number));
      var script =
          "ceph-osd -c \"$0\" -i $1 --mkfs --osd-uuid $2 && exec ceph-osd -c \"$0\" -i $1 -f";
      osds.add(
          Program.launch(
              log("osd." + number),
              List.of("sh", "-c", script, configuration, "" + number, uuids.get(number))));
    }
  }

  private List<String> command(String program, String... arguments) {
    var command = new ArrayList<>(List.of(program, "-c", configuration));
    command.addAll(List.of(arguments));
    return command;
  }

  /// Debian's Python, which has Ceph's modules.
  private String client(String... arguments) throws IOException, InterruptedException {
    var command =
        new ArrayList<>(
            List.of("/usr/bin/python3", sources.resolve("client.py").toString(), configuration));
    command.addAll(List.of(arguments));
    return Program.run(command).strip();
  }

  private Path log(String daemon) {
    return folder.resolve(daemon + ".out");
  }
}
