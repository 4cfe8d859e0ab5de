package io.lumeo.cluster.erasure;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Stripe;
import java.lang.foreign.MemorySegment;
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
/// datanodes as possible, and falls back to others if they fail or are slow.
final class Gathering {
  /// Bytes of a fragment, within one block.
  record Range(int fragment, long offset, int lengthBytes) {}

  private record Source(int fragment, Replica replica) {}

  private final StripeReader reader;
  private final Stripe stripe;
  private final Range range;
  private final List<Source> unasked = new ArrayList<>();
  private final Set<Source> asked = new HashSet<>();

  /// The in-flight sources that are not yet considered slow.
  private final Set<Source> awaited = new HashSet<>();

  private final SortedMap<Integer, MemorySegment> known = new TreeMap<>();
  private final Set<Integer> damaged = new HashSet<>();
  private final CompletableFuture<MemorySegment> result = new CompletableFuture<>();
  private EventLoop.@Nullable Timer patience;
  private boolean enough;

  Gathering(StripeReader reader, Stripe stripe, Range range) {
    this.reader = reader;
    this.stripe = stripe;
    this.range = range;
    for (int fragment = 0; fragment < stripe.fragments().size(); fragment++) {
      for (var replica : stripe.fragments().get(fragment).current()) {
        unasked.add(new Source(fragment, replica));
      }
    }
    unasked.sort(
        Comparator.<Source>comparingInt(source -> reader.rank(source.replica()))
            .thenComparing(source -> !isWanted(source)));
  }

  CompletableFuture<MemorySegment> readOrDecode() {
    askMore();
    return result;
  }

  /// Decodes the range without reading the fragment itself.
  CompletableFuture<MemorySegment> decode() {
    unasked.removeIf(this::isWanted);
    return readOrDecode();
  }

  private void askMore() {
    while (!unasked.isEmpty()
        && awaited.stream().noneMatch(this::isWanted)
        && known.size() + awaited.size() < stripe.data()) {
      ask(unasked.removeFirst());
    }
    stopWaiting();
    if (asked.isEmpty()) {
      result.completeExceptionally(tooFew());
    } else if (!unasked.isEmpty()) {
      patience = reader.loop().schedule(reader.timings().replica().dividedBy(10), this::overtake);
    }
  }

  private void overtake() {
    awaited.forEach(source -> reader.avoid(source.replica()));
    awaited.clear();
    askMore();
  }

  private void ask(Source source) {
    asked.add(source);
    awaited.add(source);
    var extent = stripe.fragments().get(source.fragment());
    reader
        .loop()
        .when(
            reader.fetch(extent, source.replica(), range.offset(), range.lengthBytes()),
            bytes -> answered(source, bytes),
            failure -> {
              if (failure.code() == Code.DAMAGED) {
                damaged.add(source.fragment());
              } else if (failure.code() == Code.UNREACHABLE) {
                reader.avoid(source.replica());
              }
              answered(source, null);
            });
  }

  private void answered(Source source, @Nullable MemorySegment bytes) {
    asked.remove(source);
    awaited.remove(source);
    if (enough) {
      return;
    }
    if (bytes != null) {
      known.put(source.fragment(), bytes);
    }
    var wanted = known.get(range.fragment());
    enough = wanted != null || known.size() == stripe.data();
    if (!enough) {
      askMore();
      return;
    }
    stopWaiting();
    if (wanted != null) {
      result.complete(wanted);
    } else {
      var decoded = reader.derive(stripe, known, range.fragment());
      reader.loop().when(decoded, result::complete, result::completeExceptionally);
    }
  }

  private void stopWaiting() {
    if (patience != null) {
      patience.cancel();
    }
  }

  private boolean isWanted(Source source) {
    return source.fragment() == range.fragment();
  }

  private ClusterException tooFew() {
    return new ClusterException(
        damaged.size() > stripe.parity() ? Code.DAMAGED : Code.UNREACHABLE,
        "only %d of the %s fragments with extent %d can be read, and %d are needed"
            .formatted(
                known.size(),
                stripe.code(),
                stripe.fragments().get(range.fragment()).pid(),
                stripe.data()));
  }
}
