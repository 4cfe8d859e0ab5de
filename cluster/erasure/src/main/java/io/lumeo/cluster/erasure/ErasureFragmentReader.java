package io.lumeo.cluster.erasure;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.Stripe;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Reads a range of one fragment, directly or by decoding any k others. It contacts as few
/// datanodes as possible, and falls back to others if they fail or are slow. The caller owns the
/// result.
final class ErasureFragmentReader {
  /// Bytes of a fragment, within one block.
  record Range(int fragment, long offset, int lengthBytes) {}

  private record Source(int fragment, ReplicaLocation replica) {}

  private final StripeReader reader;
  private final Stripe stripe;
  private final Range range;
  private final List<Source> untried = new ArrayList<>();
  private final Set<Source> inFlight = new HashSet<>();

  /// The in-flight sources that are not yet considered slow.
  private final Set<Source> awaited = new HashSet<>();

  private final SortedMap<Integer, Payload> known = new TreeMap<>();
  private final Set<Integer> damaged = new HashSet<>();
  private final CompletableFuture<Payload> result = new CompletableFuture<>();
  private EventLoop.@Nullable Timer hedgeTimer;
  private boolean enough;

  ErasureFragmentReader(StripeReader reader, Stripe stripe, Range range) {
    this.reader = reader;
    this.stripe = stripe;
    this.range = range;
    for (int fragment = 0; fragment < stripe.fragments().size(); fragment++) {
      for (var replica : stripe.fragments().get(fragment).current()) {
        untried.add(new Source(fragment, replica));
      }
    }
    untried.sort(
        Comparator.<Source>comparingInt(source -> reader.rank(source.replica()))
            .thenComparing(source -> !isTarget(source)));
  }

  CompletableFuture<Payload> readOrDecode() {
    sendMore();
    return result;
  }

  /// Decodes the range without reading the fragment itself.
  CompletableFuture<Payload> decode() {
    untried.removeIf(this::isTarget);
    return readOrDecode();
  }

  private void sendMore() {
    while (!untried.isEmpty()
        && awaited.stream().noneMatch(this::isTarget)
        && known.size() + awaited.size() < stripe.data()) {
      send(untried.removeFirst());
    }
    cancelHedgeTimer();
    if (inFlight.isEmpty()) {
      known.values().forEach(Payload::release);
      result.completeExceptionally(tooFewFragmentsError());
    } else if (!untried.isEmpty()) {
      hedgeTimer = reader.loop().schedule(reader.timings().replica().dividedBy(10), this::hedge);
    }
  }

  private void hedge() {
    awaited.forEach(source -> reader.avoid(source.replica()));
    awaited.clear();
    sendMore();
  }

  private void send(Source source) {
    inFlight.add(source);
    awaited.add(source);
    var extent = stripe.fragments().get(source.fragment());
    reader
        .loop()
        .onComplete(
            reader.fetch(extent, source.replica(), range.offset(), range.lengthBytes()),
            bytes -> onReply(source, bytes),
            failure -> {
              if (failure.code() == Code.DAMAGED) {
                damaged.add(source.fragment());
              } else if (failure.code() == Code.UNREACHABLE) {
                reader.avoid(source.replica());
              }
              onReply(source, null);
            });
  }

  private void onReply(Source source, @Nullable Payload bytes) {
    inFlight.remove(source);
    awaited.remove(source);
    if (bytes != null && (enough || known.putIfAbsent(source.fragment(), bytes) != null)) {
      bytes.release();
    }
    if (enough) {
      return;
    }
    var wanted = known.get(range.fragment());
    enough = wanted != null || known.size() == stripe.data();
    if (!enough) {
      sendMore();
      return;
    }
    cancelHedgeTimer();
    if (wanted != null) {
      wanted.retain();
      known.values().forEach(Payload::release);
      result.complete(wanted);
    } else {
      var decoded = reader.derive(stripe, known, range.fragment());
      reader.loop().onComplete(decoded, result::complete, result::completeExceptionally);
    }
  }

  private void cancelHedgeTimer() {
    if (hedgeTimer != null) {
      hedgeTimer.cancel();
    }
  }

  private boolean isTarget(Source source) {
    return source.fragment() == range.fragment();
  }

  private ClusterException tooFewFragmentsError() {
    return new ClusterException(
        damaged.size() > stripe.parity() ? Code.DAMAGED : Code.UNREACHABLE,
        "only %d of the %s fragments in the stripe of extent %d can be read, and %d are needed"
            .formatted(
                known.size(),
                stripe.code(),
                stripe.fragments().get(range.fragment()).pid(),
                stripe.data()));
  }
}
