package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.benchmarks.Medians;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Measures `lumeo snapshot copy` between the pools of two network namespaces, over SSH, beside
/// `ssh cat` and `rsync`. The data is random, and each time includes the start of the programs and
/// a sync on the receiver. Needs root.
public final class ReplicationBenchmark {
  private static final int ROUNDS = 3;
  private static final int LINK_MEGABITS = 100;
  private static final String NEAR = "admin@127.0.0.1";
  private static final String FAR = "admin@198.19.0.2";

  private final Path root;
  private final Path directory;

  /// The process that holds the network namespace in which commands run.
  private long sender;

  private ReplicationBenchmark(Path root, Path directory) {
    this.root = root;
    this.directory = directory;
  }

  public static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    var directory = Files.createDirectory(scratch.resolve("replication"));
    try {
      return new ReplicationBenchmark(root, directory).measure();
    } finally {
      DirectoryCleaner.delete(directory);
    }
  }

  private List<BenchmarkResult> measure() throws IOException, InterruptedException {
    var results = new ArrayList<BenchmarkResult>();
    try (var receiver = background("site/sshd.pid", "exec ssh-site $PWD/site")) {
      sender = receiver.pid();
      createVolume(4096);
      results.add(fullCopy());
      var large = increments(4096);
      results.addAll(large.results());
      createVolume(1024);
      var small = increments(1024);
      results.add(
          BenchmarkResult.ratio(
              "the time of that increment of 41 MiB : the same in a volume of 1 GiB",
              large.seconds(),
              small.seconds(),
              ReplicationBenchmark::seconds,
              new Target.None()));
      try (var office = background("office", "touch office && exec sleep infinity");
          var _ =
              background(
                  "link",
                  "exec distant-link /proc/%d/ns/net /proc/%d/ns/net link --megabits %d"
                      .formatted(office.pid(), receiver.pid(), LINK_MEGABITS))) {
        sender = office.pid();
        results.addAll(distantCopy());
      }
    }
    return results;
  }

  private void createVolume(int mebibytes) throws IOException, InterruptedException {
    shell(
        """
        rm -rf source
        openssl enc -aes-128-ctr -K 1 -iv %1$d -in /dev/zero 2>/dev/null | head -c %1$dM >image
        lumeo pool create --dir source --data-size 8G
        lumeo volume import docs image --format raw --dir source
        lumeo snapshot create docs full --dir source
        """
            .formatted(mebibytes));
  }

  private BenchmarkResult fullCopy() throws IOException, InterruptedException {
    var ours = new ArrayList<Double>();
    var theirs = new ArrayList<Double>();
    for (int round = 0; round < ROUNDS; round++) {
      theirs.add(4096 / cat(NEAR));
      ours.add(4096 / copyAll(NEAR));
    }
    return BenchmarkProgressLog.logged(
        BenchmarkResult.ratio(
            "a full copy of 4 GiB over loopback : `ssh cat`",
            ours,
            theirs,
            "%,.0f MiB/s"::formatted,
            new Target.AtLeast(1)));
  }

  private record Increments(List<Double> seconds, List<BenchmarkResult> results) {}

  /// The first increment has the full copy as its base, so it is reported apart.
  private Increments increments(int mebibytes) throws IOException, InterruptedException {
    var _ = copyAll(NEAR);
    shell("cp image arrived");
    var ours = new ArrayList<Double>();
    var theirs = new ArrayList<Double>();
    for (int round = 0; round <= ROUNDS; round++) {
      change(mebibytes, round);
      theirs.add(timed("rsync --inplace --fsync image %s:$PWD/arrived".formatted(NEAR)));
      ours.add(
          timed("lumeo snapshot copy ./source:docs@s%d %s:$PWD/target".formatted(round, NEAR)));
    }
    var later = ours.subList(1, ours.size());
    return new Increments(
        later,
        List.of(
            speedup("the first increment after it", ours.subList(0, 1), theirs.subList(0, 1)),
            speedup("later increments", later, theirs.subList(1, theirs.size()))));
  }

  private static BenchmarkResult speedup(String what, List<Double> ours, List<Double> theirs) {
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(
            what + ", of 1 % in pieces of 64 KiB : `rsync --inplace`",
            seconds(Medians.median(ours)) + " beside " + seconds(Medians.median(theirs)),
            Medians.ofRatios(theirs, ours),
            "×",
            new Target.AtLeast(2)));
  }

  /// Overwrites the same 41 MiB of the volume and the image, and takes a snapshot.
  private void change(int mebibytes, int round) throws IOException, InterruptedException {
    try (var _ = background("source/server.json", "exec lumeo up source --nbd unix --rest 0")) {
      shell(
          """
          job="--name=change --rw=randwrite --bs=64k --size=%1$dM --io_size=41M --randseed=%2$d --refill_buffers"
          fio $job --filename=image --end_fsync=1
          fio $job --ioengine=nbd --uri="nbd+unix:///docs?socket=$PWD/source/nbd.sock"
          """
              .formatted(mebibytes, round));
    }
    shell("lumeo snapshot create docs s%d --dir source".formatted(round));
  }

  private List<BenchmarkResult> distantCopy() throws IOException, InterruptedException {
    double linkSeconds = (8L << 30) / (LINK_MEGABITS * 1e6);
    double ours = copyAll(FAR);
    double theirs = cat(FAR);
    var what = "a full copy of 1 GiB at 100 Mbit/s and 50 ms : ";
    return List.of(
        new BenchmarkResult(
            what + "`ssh cat`",
            seconds(ours) + " beside " + seconds(theirs),
            theirs / ours,
            "×",
            new Target.AtLeast(0.9)),
        new BenchmarkResult(
            what + "the link's rate, which includes all headers",
            seconds(ours) + " beside " + seconds(linkSeconds),
            linkSeconds / ours,
            "×",
            new Target.AtLeast(0.9)));
  }

  private double copyAll(String host) throws IOException, InterruptedException {
    shell("rm -rf target arrived; lumeo pool create --dir target --data-size 8G");
    return timed("lumeo snapshot copy ./source:docs@full %s:$PWD/target".formatted(host));
  }

  private double cat(String host) throws IOException, InterruptedException {
    shell("rm -f arrived");
    return timed("ssh %s \"cat >$PWD/arrived && sync $PWD/arrived\" <image".formatted(host));
  }

  /// Returns the seconds that commands take with a cold cache of the data.
  private double timed(String commands) throws IOException, InterruptedException {
    shell(
        "sync; for file in image arrived */pool.data; do [ ! -e $file ] || dd if=$file iflag=nocache count=0; done");
    long beganNanos = System.nanoTime();
    shell(commands);
    return (System.nanoTime() - beganNanos) / 1e9;
  }

  private void shell(String commands) throws IOException, InterruptedException {
    BenchmarkSubprocess.run(
        script(List.of("nsenter", "--net", "--target", Long.toString(sender)), commands));
  }

  /// Starts commands in a new network namespace, and waits until they have created a file.
  private BenchmarkSubprocess background(String ready, String commands)
      throws IOException, InterruptedException {
    var file = directory.resolve(ready);
    return BenchmarkSubprocess.start(
        file,
        directory.resolve(file.getFileName() + ".log"),
        script(List.of("unshare", "--net"), "ip link set lo up; " + commands));
  }

  private List<String> script(List<String> prefix, String commands) {
    var path =
        "PATH=%s/site/bin:%2$s/bin:%2$s/quality/rig:%3$s"
            .formatted(directory, root, System.getenv("PATH"));
    var line = new ArrayList<>(prefix);
    line.addAll(List.of("env", "-C", directory.toString(), path, "sh", "-ec", commands));
    return line;
  }

  private static String seconds(double seconds) {
    return "%.1f s".formatted(seconds);
  }
}
