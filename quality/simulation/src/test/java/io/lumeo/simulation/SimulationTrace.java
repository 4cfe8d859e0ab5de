package io.lumeo.simulation;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.testing.SimulatedClock;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The event log of a simulation. It is off by default; a failed run is repeated with tracing on.
final class SimulationTrace {
  private static final Pattern NOISE =
      Pattern.compile("Heartbeat|RenewLeases|ListReplicas|Ping|InspectReplicas|ListSlots");

  private final boolean on;
  private final List<String> lines = new ArrayList<>();
  private LongSupplier nanos = () -> 0;

  SimulationTrace(boolean on) {
    this.on = on;
  }

  void follow(SimulatedClock clock) {
    nanos = clock::nanos;
  }

  void add(Supplier<String> event) {
    if (on) {
      lines.add(String.format(Locale.ROOT, "%10.4f  %s", nanos.getAsLong() / 1e9, event.get()));
    }
  }

  /// Notes a request that has arrived, and its reply when there is one. Heartbeats are left out.
  void message(
      PeerIdentity from, String to, ClusterRequest<?> request, CompletableFuture<?> reply) {
    var kind = on ? request.getClass().getSimpleName() : "";
    if (on && !NOISE.matcher(kind).matches()) {
      var asked = "%s > %s %s".formatted(from.id(), to, brief(request));
      if (!reply.isDone()) {
        add(() -> "    " + asked);
      }
      var _ =
          reply.whenComplete(
              (value, failure) -> add(() -> "    " + asked + " = " + outcome(value, failure)));
    }
  }

  List<String> lines() {
    return lines;
  }

  static String outcome(@Nullable Object value, @Nullable Throwable failure) {
    if (failure == null) {
      return value instanceof MemorySegment bytes
          ? Arrays.toString(bytes.toArray(ValueLayout.JAVA_BYTE))
          : brief(value);
    }
    var cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof ClusterException known
        ? known.code() + " (" + known.getMessage() + ")"
        : String.valueOf(cause);
  }

  /// A record without what differs from run to run, or says nothing.
  static String brief(@Nullable Object value) {
    return String.valueOf(value)
        .replaceAll("MemorySegment\\{[^}]*byteSize: (\\d+) }", "$1 bytes")
        .replaceAll("ReplicaLocation\\[node=([^,]*)[^]]*]", "$1")
        .replaceAll("VolumeLease\\[volume=([^,]*), epoch=(\\d+)]", "$1@$2")
        .replaceAll("GatewayStatus\\[node=([^,]*)[^]]*]", "$1")
        .replaceAll("DatanodeStatus\\[node=([^,]*).*?performance=null]", "$1")
        .replaceAll("\\[B@\\w+", "bytes")
        .replace("[]", "");
  }
}
