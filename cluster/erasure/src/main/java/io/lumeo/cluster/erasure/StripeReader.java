package io.lumeo.cluster.erasure;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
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
import org.jspecify.annotations.Nullable;

/// Reads the content of a [Stripe] from the datanodes, or reconstructs a fragment.
///
/// Results fail with `DAMAGED` after too many checksum errors, and otherwise with `UNREACHABLE` if
/// too few fragments are available; a newer [Stripe] from the masters may then help. The caller
/// owns the payloads that it gets. Confined to the event loop; coding and large copies run on
/// workers.
public final class StripeReader {
  /// Copying more would keep the loop busy for longer than a thread handoff takes.
  private static final int MAX_INLINE_BYTES = 32 << 10;

  private final EventLoop loop;
  private final RpcTransport network;
  private final ExtentGeometry geometry;
  private final int blockBytes;
  private final ClusterTimeouts timings;

  /// When each datanode was last slow or unreachable. It is then tried last for a while.
  private final Map<String, Long> slowNanos = new HashMap<>();

  private @Nullable Payload zeroes;

  public StripeReader(
      EventLoop loop, RpcTransport network, ExtentGeometry geometry, ClusterTimeouts timings) {
    this.loop = loop;
    this.network = network;
    this.geometry = geometry;
    this.blockBytes = geometry.blockBytes();
    this.timings = timings;
  }

  /// Reads a range of the extent that the stripe encodes. The bytes come from the data fragments,
  /// and are decoded from any k only where one of those is missing, damaged or slow.
  public CompletableFuture<Payload> read(Stripe stripe, long offset, int lengthBytes) {
    var parts = new ArrayList<CompletableFuture<Payload>>();
    for (int done = 0; done < lengthBytes; ) {
      long block = (offset + done) / blockBytes;
      int within = (int) ((offset + done) % blockBytes);
      var range =
          new ErasureFragmentReader.Range(
              (int) (block % stripe.data()),
              block / stripe.data() * blockBytes + within,
              Math.min(lengthBytes - done, blockBytes - within));
      parts.add(new ErasureFragmentReader(this, stripe, range).readOrDecode());
      done += range.lengthBytes();
    }
    return concatenate(parts, lengthBytes);
  }

  /// Reconstructs adjacent blocks of a fragment, like [#compute(Stripe, int, int)].
  public CompletableFuture<Payload> compute(Stripe stripe, int fragment, int firstRow, int rows) {
    var parts =
        IntStream.range(firstRow, firstRow + rows)
            .mapToObj(row -> compute(stripe, fragment, row))
            .toList();
    return concatenate(parts, rows * blockBytes);
  }

  /// Reconstructs a block of a fragment without reading it: from the original extent if that still
  /// exists, otherwise from k other fragments.
  public CompletableFuture<Payload> compute(Stripe stripe, int fragment, int row) {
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
  private CompletableFuture<SortedMap<Integer, Payload>> originalRow(
      Stripe stripe, ExtentMapEntry original, int row) {
    var data = new TreeMap<Integer, Payload>();
    var reads =
        IntStream.range(0, stripe.data())
            .mapToObj(fragment ->
                originalBlock(stripe, original, row * stripe.data() + fragment)
                    .thenAccept(bytes -> data.put(fragment, bytes)))
            .toList();
    return ClusterFutures.all(reads).thenApply(_ -> data);
  }

  /// Reads a block of the original from every live replica with a valid checksum; at least one.
  /// Fails if a live replica does not respond, or if the only second copy is on a datanode that is
  /// down.
  CompletableFuture<List<Payload>> originalCopies(
      Stripe stripe, ExtentMapEntry original, int block) {
    if (block >= stripe.blocks()) {
      return completedFuture(List.of(zeroes()));
    }
    var copies = new ArrayList<Payload>();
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
    return ClusterFutures.all(reads)
        .thenCompose(_ ->
            copies.size() >= (someDown ? 2 : 1)
                ? completedFuture(List.copyOf(copies))
                : ClusterException.failure(
                    someDown ? Code.UNREACHABLE : Code.DAMAGED,
                    "too few replicas can read block %d of extent %d"
                        .formatted(block, original.pid()),
                    RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}")));
  }

  CompletableFuture<Payload> fetchBlock(ExtentMapEntry extent, ReplicaLocation replica, int block) {
    return fetch(extent, replica, (long) block * blockBytes, blockBytes);
  }

  CompletableFuture<Payload> fetch(
      ExtentMapEntry extent, ReplicaLocation replica, long offset, int lengthBytes) {
    var request =
        new DatanodeRequest.Read(
            extent.pid(), extent.generation(), DatanodeRequest.CLOSED, offset, lengthBytes);
    return (geometry.isBulk(lengthBytes) ? network.bulk() : network)
        .call(replica.address(), request, timings.down())
        .thenCompose(data ->
            data.bytes().byteSize() == lengthBytes
                ? completedFuture(data.bytes())
                : ClusterException.failure(
                    Code.INVALID,
                    "datanode %s returned %d bytes instead of %d"
                        .formatted(replica.node(), data.bytes().byteSize(), lengthBytes)));
  }

  /// Computes a fragment on a worker thread, and releases `known`, which must no longer change.
  CompletableFuture<Payload> derive(
      Stripe stripe, SortedMap<Integer, Payload> known, int fragment) {
    return loop.runBlocking(() -> {
      var bytes = Payload.allocate((int) known.firstEntry().getValue().byteSize(), 0);
      new ReedSolomonCodec(stripe.data(), stripe.parity(), ErasureEngine.fastest())
          .compute(segments(known), segments(Map.of(fragment, bytes)));
      known.values().forEach(Payload::release);
      return bytes;
    });
  }

  static SortedMap<Integer, MemorySegment> segments(Map<Integer, Payload> fragments) {
    var segments = new TreeMap<Integer, MemorySegment>();
    fragments.forEach((fragment, bytes) -> segments.put(fragment, bytes.segment()));
    return segments;
  }

  /// A single part is not copied.
  private CompletableFuture<Payload> concatenate(
      List<CompletableFuture<Payload>> parts, int lengthBytes) {
    if (parts.size() == 1) {
      return parts.getFirst();
    }
    return ClusterFutures.all(parts)
        .thenCompose(_ ->
            lengthBytes <= MAX_INLINE_BYTES
                ? completedFuture(moveTogether(parts, lengthBytes))
                : loop.runBlocking(() -> moveTogether(parts, lengthBytes)));
  }

  private static Payload moveTogether(List<CompletableFuture<Payload>> parts, int lengthBytes) {
    var whole = Payload.allocate(lengthBytes, 0);
    long at = 0;
    for (var arrived : parts) {
      var part = arrived.resultNow();
      part.moveTo(whole.segment().asSlice(at, part.byteSize()));
      at += part.byteSize();
    }
    return whole;
  }

  /// The block that pads the last row.
  private Payload zeroes() {
    if (zeroes == null) {
      zeroes = Payload.of(MemorySegment.ofArray(new byte[blockBytes]));
    }
    return zeroes;
  }

  private CompletableFuture<Payload> originalBlock(
      Stripe stripe, ExtentMapEntry original, int block) {
    if (block >= stripe.blocks()) {
      return completedFuture(zeroes());
    }
    var replicas = new ArrayList<>(original.current());
    Collections.rotate(replicas, block);
    replicas.sort(Comparator.comparingInt(this::rank));
    return readFromAny(original, replicas.iterator(), block, true);
  }

  private CompletableFuture<Payload> readFromAny(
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
