package io.lumeo.benchmarks.measurement;

import io.lumeo.benchmarks.DirectoryCleaner;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/// The clusters that take part in a benchmark. The system properties `systems` and `cases` narrow a
/// run down to a comma-separated list.
public final class ClusterSelection<R extends BenchmarkCase> implements Closeable {
  private final Path directory;
  private final List<ClusterBenchmarkTarget<? super R>> targets = new ArrayList<>();

  /// Creates a cluster without starting it.
  public interface Factory<R extends BenchmarkCase> {
    ClusterBenchmarkTarget<? super R> create(Path directory);
  }

  public ClusterSelection(Path scratch) throws IOException {
    this.directory = Files.createDirectory(scratch.resolve("clusters"));
  }

  /// Whether the results belong in the report: Lumeo and a peer run all cases.
  public static boolean isPublishable() {
    return System.getProperty("cases") == null
        && includes("lumeo")
        && !"lumeo".equals(System.getProperty("systems"));
  }

  /// Whether a system, such as `ceph`, takes part.
  public static boolean includes(String system) {
    return isSelected("systems", system);
  }

  /// Returns the selected cases.
  public static <R extends BenchmarkCase> List<R> cases(Collection<R> all) {
    return all.stream().filter(row -> isSelected("cases", row.name())).toList();
  }

  /// Adds a cluster if it is selected. Lumeo comes first.
  public void add(String system, Factory<R> factory) throws IOException {
    if (includes(system)) {
      targets.add(factory.create(Files.createDirectory(directory.resolve(system))));
    }
  }

  public List<ClusterBenchmarkTarget<? super R>> targets() {
    return List.copyOf(targets);
  }

  /// Stops all clusters, even if one fails to stop, and deletes their files.
  @Override
  public void close() throws IOException {
    if (targets.isEmpty()) {
      DirectoryCleaner.delete(directory);
      return;
    }
    try {
      targets.removeLast().close();
    } finally {
      close();
    }
  }

  private static boolean isSelected(String property, String name) {
    return List.of(System.getProperty(property, name).split(",", -1)).contains(name);
  }
}
