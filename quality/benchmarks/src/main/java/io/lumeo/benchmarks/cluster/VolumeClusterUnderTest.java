package io.lumeo.benchmarks.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// A cluster of three masters and four datanodes that keeps thin volumes in three replicas.
interface VolumeClusterUnderTest extends Closeable {
  String name();

  /// Makes it, and waits until it serves.
  Duration start() throws IOException, InterruptedException;

  void create(String volume, long sizeBytes) throws IOException, InterruptedException;

  void delete(String volume) throws IOException, InterruptedException;

  /// The command of fio, with the options by which it reaches a volume.
  List<String> fio(String volume);

  /// The options with which fio keeps `depth` writes under way, each until it is durable.
  List<String> durableWrites(int depth);

  /// Takes a snapshot by a client that is connected already.
  Duration snapshot(String volume, String snapshot) throws IOException, InterruptedException;

  /// Clones a snapshot by a client that is connected already.
  Duration clone(String volume, String snapshot, String clone)
      throws IOException, InterruptedException;

  /// The processes of the masters, before any is killed.
  List<Long> masters() throws IOException;

  /// The processes of the datanodes, before any is killed.
  List<Long> datanodes() throws IOException;

  /// The processes of other nodes.
  List<Long> gateways() throws IOException;

  /// The process of the leading master.
  long leader() throws IOException, InterruptedException;

  /// The process of the running datanode that holds the most.
  long fullestDatanode() throws IOException, InterruptedException;

  /// Returns when all that a killed datanode held has three replicas again.
  void awaitRepair(long killed) throws IOException, InterruptedException;
}
