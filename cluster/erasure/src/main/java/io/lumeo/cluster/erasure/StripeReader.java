package io.lumeo.cluster.erasure;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.problem.RemedyAction;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// Reads the content of a [Stripe] from the datanodes, or reconstructs a fragment.
///
/// Results fail with `DAMAGED` after too many checksum errors, and otherwise with `UNREACHABLE` if
/// too few fragments are available; a newer [Stripe] from the masters may then help. Confined to
/// the event loop.
public final class StripeReader {
  private final EventLoop loop;
  private final RpcTransport network;
  private final int blockBytes;
  private final ClusterTimeouts timings;

  /// When each datanode was last slow or unreachable. It is then tried last for a while.
  private final Map<String, Long> slowNanos = new HashMap<>();

  public StripeReader(
      EventLoop loop, RpcTransport network, ExtentGeometry geometry, ClusterTimeouts timings) {
    this.loop = loop;
    this.network = network;
    this.blockBytes = geometry.blockBytes();
    this.timings = timings;
  }

  /// Reads a range of the extent that the stripe encodes. The bytes come from the data fragments,
  /// and are decoded from any k only where one of those is missing, damaged or slow.
  public CompletableFuture<MemorySegment> read(Stripe stripe, long offset, int lengthBytes) {
    var result = MemorySegment.ofArray(new byte[lengthBytes]);
    var parts = new ArrayList<CompletableFuture<?>>();
    for (int done = 0; done < lengthBytes; ) {
      long block = (offset + done) / blockBytes;
      int within = (int) ((offset + done) % blockBytes);
      var target = result.asSlice(done, Math.min(lengthBytes - done, blockBytes - within));
      var range =
          new ErasureFragmentReader.Range(
              (int) (block % stripe.data()),
              block / stripe.data() * blockBytes + within,
              (int) target.byteSize());
      parts.add(
          new ErasureFragmentReader(this, stripe, range)
              .readOrDecode()
              .thenAccept(target::copyFrom));
      done += range.lengthBytes();
    }
    return all(parts).thenApply(_ -> result);
  }

  /// Reconstructs a block of a fragment without reading it: from the original extent if that still
  /// exists, otherwise from k other fragments.
  public CompletableFuture<MemorySegment> compute(Stripe stripe, int fragment, int row) {
    var original = stripe.original();
    if (original == null) {
      var range = new ErasureFragmentReader.Range(fragment, (long) row * blockBytes, blockBytes);
      return new ErasureFragmentReader(this, stripe, range).decode();
    }
    if (fragment < stripe.data()) {
      return originalBlock(stripe, original, row * stripe.data() + fragment);
    }
    return originalRow(stripe, original, row).thenCompose(data -> derive(stripe, data, fragment));
  }

  /// Reads a row from every replica of every fragment, and verifies the blocks against one another
  /// and the original extent, if any. Fails only if the original is unreadable.
  public CompletableFuture<StripeParityCheck> check(Stripe stripe, int row) {
    return StripeParityCheck.of(this, stripe, row);
  }

  /// Returns whether a fragment is on a datanode that is down or has just failed to respond.
  public boolean hasUnresponsiveNode(Stripe stripe) {
    return stripe.fragments().stream()
        .flatMap(it -> it.current().stream())
        .anyMatch(it -> rank(it) > 0);
  }

  EventLoop loop() {
    return loop;
  }

  ClusterTimeouts timings() {
    return timings;
  }

  void avoid(ReplicaLocation replica) {
    slowNanos.put(replica.node(), loop.nanos());
  }

  /// Lower for a replica that is more likely to respond quickly.
  int rank(ReplicaLocation replica) {
    var since = slowNanos.get(replica.node());
    boolean slow = since != null && loop.nanos() - since < timings.down().toNanos();
    return (replica.down() ? 2 : 0) + (slow ? 1 : 0);
  }

  /// The data blocks of a row, by fragment.
  private CompletableFuture<SortedMap<Integer, MemorySegment>> originalRow(
      Stripe stripe, ExtentMapEntry original, int row) {
    var data = new TreeMap<Integer, MemorySegment>();
    var reads =
        IntStream.range(0, stripe.data())
            .mapToObj(fragment ->
                originalBlock(stripe, original, row * stripe.data() + fragment)
                    .thenAccept(bytes -> data.put(fragment, bytes)))
            .toList();
    return all(reads).thenApply(_ -> data);
  }

  /// Reads a block of the original from every live replica with a valid checksum; at least one.
  /// Fails if a live replica does not respond, or if the only second copy is on a datanode that is
  /// down.
  CompletableFuture<List<MemorySegment>> originalCopies(
      Stripe stripe, ExtentMapEntry original, int block) {
    if (block >= stripe.blocks()) {
      return completedFuture(List.of(MemorySegment.ofArray(new byte[blockBytes])));
    }
    var copies = new ArrayList<MemorySegment>();
    var reads =
        original.current().stream()
            .filter(replica -> !replica.down())
            .map(replica ->
                fetchBlock(original, replica, block)
                    .thenApply(copies::add)
                    .exceptionallyCompose(thrown ->
                        ClusterException.of(thrown).code() == Code.DAMAGED
                            ? completedFuture(false)
                            : CompletableFuture.failedFuture(thrown)))
            .toList();
    boolean someDown = reads.size() < original.current().size();
    return all(reads)
        .thenCompose(_ ->
            copies.size() >= (someDown ? 2 : 1)
                ? completedFuture(List.copyOf(copies))
                : ClusterException.failure(
                    someDown ? Code.UNREACHABLE : Code.DAMAGED,
                    "too few replicas can read block %d of extent %d"
                        .formatted(block, original.pid()),
                    RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}")));
  }

  CompletableFuture<MemorySegment> fetchBlock(
      ExtentMapEntry extent, ReplicaLocation replica, int block) {
    return fetch(extent, replica, (long) block * blockBytes, blockBytes);
  }

  CompletableFuture<MemorySegment> fetch(
      ExtentMapEntry extent, ReplicaLocation replica, long offset, int lengthBytes) {
    var request =
        new DatanodeRequest.Read(
            extent.pid(), extent.generation(), DatanodeRequest.CLOSED, offset, lengthBytes);
    return network
        .call(replica.address(), request, timings.down())
        .thenCompose(data ->
            data.bytes().byteSize() == lengthBytes
                ? completedFuture(data.bytes())
                : ClusterException.failure(
                    Code.INVALID,
                    "datanode %s returned %d bytes instead of %d"
                        .formatted(replica.node(), data.bytes().byteSize(), lengthBytes)));
  }

  /// Computes a fragment on a worker thread; `known` must no longer change.
  CompletableFuture<MemorySegment> derive(
      Stripe stripe, SortedMap<Integer, MemorySegment> known, int fragment) {
    return loop.runBlocking(() -> {
      var bytes = MemorySegment.ofArray(new byte[(int) known.firstEntry().getValue().byteSize()]);
      var wanted = new TreeMap<Integer, MemorySegment>();
      wanted.put(fragment, bytes);
      new ReedSolomonCodec(stripe.data(), stripe.parity(), ErasureEngine.fastest())
          .compute(known, wanted);
      return bytes;
    });
  }

  static CompletableFuture<Void> all(Collection<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<MemorySegment> originalBlock(
      Stripe stripe, ExtentMapEntry original, int block) {
    if (block >= stripe.blocks()) {
      return completedFuture(MemorySegment.ofArray(new byte[blockBytes]));
    }
    var replicas = new ArrayList<>(original.current());
    Collections.rotate(replicas, block);
    replicas.sort(Comparator.comparingInt(this::rank));
    return readFromAny(original, replicas.iterator(), block, true);
  }

  private CompletableFuture<MemorySegment> readFromAny(
      ExtentMapEntry extent, Iterator<ReplicaLocation> replicas, int block, boolean allDamaged) {
    if (!replicas.hasNext()) {
      return ClusterException.failure(
          allDamaged ? Code.DAMAGED : Code.UNREACHABLE,
          "no replica can read block %d of extent %d".formatted(block, extent.pid()),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}"));
    }
    return fetchBlock(extent, replicas.next(), block)
        .exceptionallyCompose(thrown -> {
          boolean damaged = ClusterException.of(thrown).code() == Code.DAMAGED;
          return readFromAny(extent, replicas, block, allDamaged && damaged);
        });
  }
}
