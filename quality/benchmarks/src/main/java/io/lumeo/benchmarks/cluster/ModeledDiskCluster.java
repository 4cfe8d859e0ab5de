package io.lumeo.benchmarks.cluster;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.common.json.Json;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/// A cluster of one master, one gateway, and datanodes that each have their own modeled disks. It
/// is kept in memory, and needs root.
public final class ModeledDiskCluster implements Closeable {
  /// A disk that each datanode has.
  ///
  /// @param profile one of `quality/rig/modeled-disk`; `ssd` belongs to the performance tier
  /// @param capacityMib the part of the disk that the datanode may use
  public record ModeledDisk(String profile, int sizeGib, int capacityMib) {}

  private final Path root;
  private final Path directory = Files.createTempDirectory(Path.of("/dev/shm"), "lumeo-disks");
  private final LocalCluster layout;
  private final List<Path> models = new ArrayList<>();
  private final List<BenchmarkSubprocess> nodes = new ArrayList<>();

  public ModeledDiskCluster(Path root, int datanodes) throws IOException {
    this.root = root;
    var topology = new LocalCluster.ClusterTopology(1, datanodes, 1, LocalCluster.randomLoopback());
    layout = LocalCluster.create(new ClusterAdminDirectory(directory), topology).withS3();
  }

  /// Creates the disks, starts the nodes, and waits until they are ready.
  public void start(List<ModeledDisk> disks) throws IOException, InterruptedException {
    var creations = new ArrayList<Callable<String>>();
    for (var node : layout.nodes()) {
      if (node.role() instanceof NodeConfiguration.DatanodeConfig) {
        configure(node, disks);
        for (var disk : disks) {
          var model = model(node, disk);
          models.add(model);
          creations.add(() ->
              BenchmarkSubprocess.run(
                  rig(), "up", model.toString(), disk.profile(), "ext4", "" + disk.sizeGib()));
        }
      }
    }
    try (var threads = Executors.newCachedThreadPool()) {
      for (var creation : threads.invokeAll(creations)) {
        creation.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("cannot create a modeled disk", e.getCause());
    }
    for (var node : layout.nodes()) {
      var command = Stream.concat(Stream.of(lumeo()), layout.arguments(node).stream()).toList();
      nodes.add(BenchmarkSubprocess.launch(directory.resolve(node.id() + ".log"), command));
    }
    layout.awaitReady(Duration.ofMinutes(3), () -> true);
  }

  public LocalCluster layout() {
    return layout;
  }

  /// Returns the processes of the started nodes.
  public List<Long> pids() {
    return nodes.stream().map(BenchmarkSubprocess::pid).toList();
  }

  /// Runs a `lumeo` command on the started cluster, and returns its output.
  public String run(String... arguments) throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(lumeo()));
    command.addAll(List.of(arguments));
    command.add("--dir=" + directory);
    return BenchmarkSubprocess.run(command);
  }

  /// Lets the started cluster run for the given time.
  public void runFor(Duration span) throws IOException, InterruptedException {
    nodes.getFirst().runFor(span);
  }

  @Override
  public void close() throws IOException {
    for (var node : nodes.reversed()) {
      node.close();
    }
    try {
      for (var model : models) {
        BenchmarkSubprocess.run(rig(), "down", model.toString());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted; remove the modeled disks in " + directory, e);
    }
    DirectoryCleaner.delete(directory);
  }

  private void configure(NodeConfiguration node, List<ModeledDisk> disks) throws IOException {
    var file = Path.of(layout.arguments(node).getLast());
    var keys =
        new LinkedHashMap<Object, Object>(
            (Map<?, ?>) requireNonNull(Json.read(Files.readAllBytes(file))));
    keys.put("disks", disks.stream().map(disk -> settings(node, disk)).toList());
    Files.writeString(file, Json.writePretty(keys));
  }

  private Map<String, Object> settings(NodeConfiguration node, ModeledDisk disk) {
    return Map.of(
        "name",
        disk.profile(),
        "path",
        model(node, disk).resolve("mnt/store").toString(),
        "capacity",
        disk.capacityMib() + "MiB",
        "performance",
        disk.profile().equals("ssd"));
  }

  private Path model(NodeConfiguration node, ModeledDisk disk) {
    return directory.resolve(node.id() + "-" + disk.profile());
  }

  private String lumeo() {
    return root.resolve("bin/lumeo").toString();
  }

  private String rig() {
    return root.resolve("quality/rig/modeled-disk").toString();
  }
}
