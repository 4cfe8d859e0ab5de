package io.lumeo.benchmarks.overload;

/// Slow but healthy hardware on all hosts, and the workloads that saturate it.
public enum OverloadScenario {
  LINKS("Links at 100 Mbit/s"),
  DISKS("Disks at 60 MiB/s and 150 write IOPS");

  private final String title;

  OverloadScenario(String title) {
    this.title = title;
  }

  /// Limits the hosts of a running cluster, and starts the load.
  public VerifiedWriteLoad start(ThreeHostCluster cluster) {
    return switch (this) {
      case LINKS -> {
        cluster.hosts().forEach(host -> host.limitLink(100));
        yield new VerifiedWriteLoad(cluster, WriteWorkload.STREAM, WriteWorkload.FLUSHED);
      }
      case DISKS -> {
        cluster.hosts().forEach(host -> host.limitDisk(60, 150));
        yield new VerifiedWriteLoad(cluster, WriteWorkload.RANDOM);
      }
    };
  }

  String title() {
    return title;
  }
}
