package io.lumeo.benchmarks.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// A cluster of three masters and four datanodes that keeps thin volumes in three replicas.
public interface VolumeClusterUnderTest extends Closeable {
  String name();

  /// Creates the cluster and waits until it is ready.
  Duration start() throws IOException, InterruptedException;

  /// Whether this is another product than Lumeo.
  boolean isPeer();

  void create(String volume, long sizeBytes) throws IOException, InterruptedException;

  void delete(String volume) throws IOException, InterruptedException;

  /// Returns the fio command with the options for accessing a volume.
  List<String> fio(String volume);

  /// Returns the fio options that keep `depth` durable writes in flight.
  List<String> durableWrites(int depth);

  /// Takes a snapshot using an already connected client.
  Duration snapshot(String volume, String snapshot) throws IOException, InterruptedException;

  /// Clones a snapshot using an already connected client.
  Duration clone(String volume, String snapshot, String clone)
      throws IOException, InterruptedException;

  /// The processes of the masters, before any is killed.
  List<Long> masters() throws IOException;

  /// The processes of the datanodes, before any is killed.
  List<Long> datanodes() throws IOException;

  /// The processes of other nodes.
  List<Long> gateways() throws IOException;

  /// The processes of all nodes, before any is killed.
  default List<Long> nodes() throws IOException {
    return Stream.of(masters(), datanodes(), gateways()).flatMap(List::stream).toList();
  }

  /// The process of the leading master.
  long leader() throws IOException, InterruptedException;

  /// Returns the PID of the running datanode with the most data.
  long fullestDatanode() throws IOException, InterruptedException;

  /// Waits until the cluster notices that a datanode was killed. A peer does not wait, because
  /// [#awaitRepair] tells it.
  default void awaitDetection() throws IOException, InterruptedException {}

  /// Waits until all data of a killed datanode has three replicas again.
  void awaitRepair(long killed) throws IOException, InterruptedException;
}
