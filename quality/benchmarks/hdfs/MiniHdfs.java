import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hadoop.crypto.CryptoProtocolVersion;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.client.HdfsDataOutputStream;
import org.apache.hadoop.hdfs.protocol.DatanodeID;
import org.apache.hadoop.hdfs.protocol.DatanodeInfo;
import org.apache.hadoop.hdfs.server.namenode.EditLogFileOutputStream;
import org.apache.hadoop.io.EnumSetWritable;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;

/// The HDFS of `./dev bench cluster`: a namenode, four datanodes and a client, in the current
/// directory. Each input line is `prepare CASE` or `measure CASE`, and is answered with one line. With
/// files it does what `FileWorkloadRunner` does. It is run from its source, so that the build needs
/// no Hadoop.
final class MiniHdfs {
  private static final int MIB = 1 << 20;
  private static final int STREAM_MIB = 512;
  private static final int FULL_MIB = 1024;
  private static final long ROUND_NANOS = 2_000_000_000L;
  private static final long SMALL_ROUND_NANOS = 3_000_000_000L;
  private static final Path DIRECTORY = new Path("/data");
  private static final Path FULL = new Path(DIRECTORY, "full");
  private static final Path STREAMS = new Path("/streams");
  private static final Path MILLION = new Path("/million");
  private static final int SMALL_BYTES = 4096;
  private static final int THOUSAND = 1000;

  private final byte[] buffer = new byte[MIB];
  private MiniDFSCluster cluster;
  private DistributedFileSystem files;
  private final AtomicInteger small = new AtomicInteger();
  private int made;
  private int large;

  void main() {
    var answers = System.out;
    System.setOut(System.err);
    Logger.getRootLogger().setLevel(Level.ERROR);
    new Random().nextBytes(buffer);
    try {
      for (var line = IO.readln(); line != null; line = IO.readln()) {
        var row = line.substring(line.indexOf(' ') + 1);
        if (line.startsWith("prepare ")) {
          prepare(row);
          answers.println();
        } else {
          answers.println(measure(row));
        }
      }
    } catch (Throwable failure) {
      failure.printStackTrace();
    }
    Runtime.getRuntime().halt(1); // the cluster's threads would keep it alive
  }

  private void prepare(String row) throws IOException {
    if (cluster == null && !row.equals("START")) {
      start();
    }
    switch (row) {
      case "STREAM_READ", "READ_1", "READ_16", "SNAPSHOT", "REPAIR" -> makeFull();
      case "LISTING" -> makeMillion();
      default -> {}
    }
  }

  private double measure(String row) throws Exception {
    return switch (row) {
      case "START" -> seconds(this::start);
      case "STREAM_WRITE" ->
          STREAM_MIB / seconds(() -> write(new Path(STREAMS, "file-" + made++), STREAM_MIB));
      case "STREAM_READ" -> readStream();
      case "READ_1" -> readAtRandom(1);
      case "READ_16" -> readAtRandom(16);
      case "SNAPSHOT" -> 1000 * seconds(() -> files.createSnapshot(DIRECTORY, "snapshot-" + made++));
      case "REPAIR" -> repair();
      case "DATANODE_KILLED" -> longestPauseMillis();
      case "UPLOAD" -> STREAM_MIB / seconds(() -> write(new Path("/large/" + large++), STREAM_MIB));
      case "DOWNLOAD" ->
          STREAM_MIB / seconds(() -> download(new Path("/large/0"), STREAM_MIB * MIB));
      case "SMALL_UPLOADS_1" -> perSecond(1, this::uploadSmall);
      case "SMALL_UPLOADS_16" -> perSecond(16, this::uploadSmall);
      case "SMALL_DOWNLOADS_1" -> perSecond(1, this::downloadSmall);
      case "SMALL_DOWNLOADS_16" -> perSecond(16, this::downloadSmall);
      case "LISTING" -> listing();
      default -> throw new IllegalArgumentException("no row " + row);
    };
  }

  private void start() throws IOException {
    var configuration = new HdfsConfiguration();
    // Repair at full speed, as Lumeo does.
    configuration.set("dfs.heartbeat.interval", "1");
    configuration.set("dfs.namenode.redundancy.interval.seconds", "1");
    configuration.set("dfs.namenode.replication.max-streams", "8");
    configuration.set("dfs.namenode.replication.max-streams-hard-limit", "8");
    configuration.set("dfs.namenode.replication.work.multiplier.per.iteration", "8");
    // A replica counts only once it is durable, as in the other systems.
    configuration.set("dfs.datanode.synconclose", "true");
    // A close that overtakes the datanodes' reports would sleep for 400 ms.
    configuration.set("dfs.client.block.write.locateFollowingBlock.initial.delay.ms", "2");
    configuration.set("dfs.client.block.write.locateFollowingBlock.retries", "15");
    // A writer continues with two replicas, as in the other systems.
    configuration.set("dfs.client.block.write.replace-datanode-on-failure.policy", "NEVER");
    cluster = new MiniDFSCluster.Builder(configuration, new File("data")).numDataNodes(4).build();
    cluster.waitActive();
    files = cluster.getFileSystem();
    files.mkdirs(DIRECTORY);
    files.allowSnapshot(DIRECTORY);
  }

  private void write(Path file, int mebibytes) throws IOException {
    try (var output = create(file, MIB)) {
      for (int i = 0; i < mebibytes; i++) {
        output.write(buffer);
      }
      output.hsync();
    }
  }

  /// Without `SYNC_BLOCK`, `hsync` would make only the last block durable.
  private FSDataOutputStream create(Path file, int bufferBytes) throws IOException {
    var flags = EnumSet.of(CreateFlag.CREATE, CreateFlag.SYNC_BLOCK);
    return files.create(
        file, FsPermission.getFileDefault(), flags, bufferBytes, (short) 3, 128L * MIB, null);
  }

  private void makeFull() throws IOException {
    if (!files.exists(FULL)) {
      files.delete(STREAMS, true);
      write(FULL, FULL_MIB);
    }
  }

  private double readStream() throws Exception {
    try (var input = files.open(FULL, MIB)) {
      return STREAM_MIB
          / seconds(() -> {
            for (int i = 0; i < STREAM_MIB; i++) {
              input.readFully(buffer);
            }
          });
    }
  }

  private double readAtRandom(int depth) throws Exception {
    long began = System.nanoTime();
    Callable<Long> reader =
        () -> {
          var page = new byte[4096];
          long count = 0;
          try (var input = files.open(FULL)) {
            for (; System.nanoTime() - began < ROUND_NANOS; count++) {
              input.readFully(4096L * ThreadLocalRandom.current().nextInt(STREAM_MIB * 256), page);
            }
          }
          return count;
        };
    long count = 0;
    try (var threads = Executors.newCachedThreadPool()) {
      for (var done : threads.invokeAll(Collections.nCopies(depth, reader))) {
        count += done.get();
      }
    }
    return count * 1e9 / (System.nanoTime() - began);
  }

  private void uploadSmall() throws IOException {
    try (var output = create(new Path("/small/" + small.getAndIncrement()), SMALL_BYTES)) {
      output.write(buffer, 0, SMALL_BYTES);
    }
  }

  private void downloadSmall() throws IOException {
    download(new Path("/small/" + ThreadLocalRandom.current().nextInt(small.get())), SMALL_BYTES);
  }

  private void download(Path file, int sizeBytes) throws IOException {
    var piece = new byte[Math.min(MIB, sizeBytes)];
    try (var input = files.open(file, piece.length)) {
      for (int done = 0; done < sizeBytes; done += piece.length) {
        input.readFully(piece);
      }
    }
  }

  private double listing() throws Exception {
    return seconds(() -> {
      int count = 0;
      for (var directory : files.listStatus(MILLION)) {
        count += files.listStatus(directory.getPath()).length;
      }
      if (count != THOUSAND * THOUSAND) {
        throw new IllegalStateException("it lists " + count + " files");
      }
    });
  }

  /// Creates the files inside the namenode without flushes. This setup is not measured and would
  /// otherwise take many minutes.
  private void makeMillion() throws IOException {
    EditLogFileOutputStream.setShouldSkipFsyncForTesting(true);
    var namenode = cluster.getNameNodeRpc();
    var flags = new EnumSetWritable<>(EnumSet.of(CreateFlag.CREATE));
    var mode = FsPermission.getFileDefault();
    var versions = CryptoProtocolVersion.supported();
    for (int i = 0; i < THOUSAND * THOUSAND; i++) {
      var path = "%s/%03d/file-%03d".formatted(MILLION, i / THOUSAND, i % THOUSAND);
      var file =
          namenode.create(
              path, mode, "maker", flags, true, (short) 3, 128L * MIB, versions, null, null);
      namenode.complete(path, "maker", null, file.getFileId());
    }
    EditLogFileOutputStream.setShouldSkipFsyncForTesting(false);
  }

  private static double perSecond(int threads, Action action) throws Exception {
    long began = System.nanoTime();
    Callable<Long> worker =
        () -> {
          long count = 0;
          for (; System.nanoTime() - began < SMALL_ROUND_NANOS; count++) {
            action.run();
          }
          return count;
        };
    long count = 0;
    try (var pool = Executors.newCachedThreadPool()) {
      for (var done : pool.invokeAll(Collections.nCopies(threads, worker))) {
        count += done.get();
      }
    }
    return count * 1e9 / (System.nanoTime() - began);
  }

  /// Marks the datanode dead immediately; by default the namenode waits ten minutes.
  private double repair() throws Exception {
    var holders = holders();
    var victim =
        Collections.max(holders, Comparator.comparing(one -> Collections.frequency(holders, one)));
    stop(victim);
    return seconds(() -> {
      cluster.setDataNodeDead(victim);
      while (holders().contains(victim) || holders().size() < holders.size()) {
        Thread.sleep(100);
      }
    });
  }

  /// A datanode for each replica of each block of the full file.
  private ArrayList<DatanodeInfo> holders() throws IOException {
    var holders = new ArrayList<DatanodeInfo>();
    var blocks = files.getClient().getLocatedBlocks(FULL.toString(), 0, (long) FULL_MIB * MIB);
    blocks.getLocatedBlocks().forEach(block -> Collections.addAll(holders, block.getLocations()));
    return holders;
  }

  /// Appends 4 KiB a hundred times a second, each acknowledged by all replicas.
  private double longestPauseMillis() throws Exception {
    try (var output = (HdfsDataOutputStream) create(new Path("/appended"), MIB)) {
      Action append =
          () -> {
            output.write(buffer, 0, 4096);
            output.hflush();
          };
      append.run();
      var victim = files.getClient().getLocatedBlocks("/appended", 0).get(0).getLocations()[0];
      double longest = 0;
      for (int i = 0; i < 700; i++) {
        if (i == 300) {
          Thread.ofPlatform().start(() -> stop(victim));
        }
        longest = Math.max(longest, seconds(append));
        Thread.sleep(10);
      }
      return 1000 * longest;
    }
  }

  /// Approximates a kill as closely as possible within one process.
  private void stop(DatanodeID datanode) {
    if (cluster.stopDataNode(datanode.getXferAddr()) == null) {
      throw new IllegalStateException("no datanode " + datanode);
    }
  }

  private interface Action {
    void run() throws Exception;
  }

  private static double seconds(Action action) throws Exception {
    long began = System.nanoTime();
    action.run();
    return (System.nanoTime() - began) / 1e9;
  }
}
