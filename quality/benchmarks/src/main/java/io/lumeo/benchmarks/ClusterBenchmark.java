package io.lumeo.benchmarks;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.ClusterRow.Kind;
import io.lumeo.benchmarks.Figure.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Lumeo's cluster beside Ceph, HDFS and three plain writers. All run from the beginning to the
/// end, and take turns at each row.
final class ClusterBenchmark {
  /// How many count; one more before them warms up.
  private static final int ROUNDS = 3;

  private static final double START_SECONDS = 10;
  private static final double REPAIR_SECONDS = 30;
  private static final double LEADER_PAUSE_MILLIS = 2_000;

  private final Path root;
  private final Path scratch;

  ClusterBenchmark(Path root, Path scratch) {
    this.root = root;
    this.scratch = scratch;
  }

  List<Figure> run() throws IOException, InterruptedException {
    var figures = new ArrayList<Figure>();
    try (var ours = contestant("lumeo");
        var ceph = contestant("ceph");
        var hdfs = contestant("hdfs");
        var plain = contestant("plain")) {
      for (var row : ClusterRow.values()) {
        var values = inTurns(row, List.of(ours, ceph, hdfs, plain));
        var ourValues = requireNonNull(values.get(ours));
        for (var peer : List.of(ceph, hdfs)) {
          var target = row.kind == Kind.RATE ? new Target.AtLeast(1) : new Target.AtMost(1);
          figures.add(figure(row, ourValues, peer, values, target));
        }
        if (values.containsKey(plain)) {
          figures.add(figure(row, ourValues, plain, values, new Target.None()));
        }
        promise(row, Medians.median(ourValues)).ifPresent(figures::add);
      }
    }
    return figures;
  }

  /// Says what one system reaches. Without a peer there is no figure for the page.
  ///
  /// @param system `lumeo`, `ceph`, `hdfs` or `plain`
  List<Figure> alone(String system) throws IOException, InterruptedException {
    try (var one = contestant(system)) {
      for (var row : ClusterRow.values()) {
        inTurns(row, List.of(one));
      }
    }
    return List.of();
  }

  private ClusterContestant contestant(String system) throws IOException {
    var folder = Files.createDirectory(scratch.resolve(system));
    return switch (system) {
      case "lumeo" -> new VolumeJobs(new LumeoCluster(root.resolve("bin/lumeo"), folder));
      case "ceph" -> new VolumeJobs(new CephCluster(root, folder));
      case "hdfs" -> new HdfsCluster(root, folder);
      case "plain" -> new PlainWriters(folder);
      default -> throw new IllegalArgumentException("no system " + system);
    };
  }

  /// The values of those who have any for this row.
  private static Map<ClusterContestant, List<Double>> inTurns(
      ClusterRow row, List<ClusterContestant> all) throws IOException, InterruptedException {
    var able = all.stream().filter(one -> one.excuse(row).isEmpty()).toList();
    var values = new HashMap<ClusterContestant, List<Double>>();
    boolean once = row.kind == Kind.ONCE;
    for (int round = once ? 0 : -1; round < (once ? 1 : ROUNDS); round++) {
      for (var one : able) {
        Program.run("sync"); // nobody pays for what the one before has left in the page cache
        double value = one.measure(row);
        Console.say("%-52s %-20s %14s".formatted(row.title, one.name(), row.text(value)));
        if (round >= 0) {
          values.computeIfAbsent(one, _ -> new ArrayList<>()).add(value);
        }
      }
    }
    return values;
  }

  private static Figure figure(
      ClusterRow row,
      List<Double> ours,
      ClusterContestant peer,
      Map<ClusterContestant, List<Double>> values,
      Target target) {
    var what = row.title + " : " + peer.name();
    var ourText = row.text(Medians.median(ours));
    var theirs = values.get(peer);
    if (theirs == null) {
      var measured = ourText + "; " + peer.excuse(row).orElseThrow();
      return new Figure(what, measured, Double.NaN, "", new Target.None());
    }
    var measured = ourText + " beside " + row.text(Medians.median(theirs));
    return new Figure(what, measured, Medians.ofRatios(ours, theirs), "×", target);
  }

  /// The times that are promised whatever the peers do.
  private static Optional<Figure> promise(ClusterRow row, double value) {
    return switch (row) {
      case START ->
          Optional.of(new Figure(row.title, "once", value, " s", new Target.AtMost(START_SECONDS)));
      case REPAIR ->
          Optional.of(
              new Figure(row.title, "once", value, " s", new Target.AtMost(REPAIR_SECONDS)));
      case LEADER_KILLED_GROWING ->
          Optional.of(
              new Figure(row.title, "once", value, " ms", new Target.AtMost(LEADER_PAUSE_MILLIS)));
      default -> Optional.empty();
    };
  }
}
