package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// The durable metadata of a replica.
///
/// @param decision the index of the latest applied command, excluding provisioning
/// @param round the last resync round of that command, or [#NO_ROUND]
/// @param provisioned the index of the command that last set it to thin or thick, or 0
/// @param lineage identifies the replicas that it may share blocks with
/// @param label null until a master or a resync source supplies it
record ReplicaHeader(
    ReplicaState state,
    long generation,
    long decision,
    long round,
    boolean thin,
    boolean pinned,
    long provisioned,
    Lineage lineage,
    @Nullable ReplicaLabel label) {
  static final long NO_ROUND = Long.MIN_VALUE;

  /// Orders two copies of one replica, as a crash during a move or a returning disk leaves them.
  static final Comparator<ReplicaHeader> OLDER_FIRST =
      Comparator.comparingLong(ReplicaHeader::decision)
          .thenComparingLong(ReplicaHeader::round)
          .thenComparing(ReplicaHeader::isComplete)
          .thenComparingLong(header -> header.lineage().moves());

  private static final byte FORMAT = 1;
  private static final int COMPLETE = 1;
  private static final int DAMAGED = 2;
  private static final int THIN = 4;
  private static final int PINNED = 8;
  private static final ValueLayout.OfLong LONG =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  /// The store writes the header atomically and verifies its checksum.
  private static final StructLayout LAYOUT =
      MemoryLayout.structLayout(
          ValueLayout.JAVA_BYTE.withName("format"),
          ValueLayout.JAVA_BYTE.withName("flags"),
          LONG.withName("generation"),
          LONG.withName("decision"),
          LONG.withName("round"),
          LONG.withName("provisioned"),
          LONG.withName("family"),
          LONG.withName("parent"),
          LONG.withName("moves"),
          // A header without a label ends here.
          LONG.withName("volume"),
          LONG.withName("branch"),
          LONG.withName("slot"),
          LONG.withName("size"));

  /// The origin of a replica's blocks.
  ///
  /// @param family only replicas of one family share blocks
  /// @param parent the replica on this disk that it was cloned from, or 0
  /// @param moves the number of moves between disks
  record Lineage(long family, long parent, long moves) {
    /// A placeholder until the replica is placed.
    static final Lineage NONE = new Lineage(0, 0, 0);
  }

  /// The header of a replica that is being created and has applied no command.
  static ReplicaHeader unfinished(boolean thin, boolean pinned) {
    return new ReplicaHeader(
        ReplicaState.SYNCING, 0, 0, NO_ROUND, thin, pinned, 0, Lineage.NONE, null);
  }

  static ReplicaHeader decode(long pid, byte[] bytes) throws IOException {
    boolean labeled = bytes.length == LAYOUT.byteSize();
    if ((!labeled && bytes.length != at("volume")) || bytes[(int) at("format")] != FORMAT) {
      throw new IOException(
          "extent %d has a header of an unknown format; run the version of Lumeo that wrote it"
              .formatted(pid));
    }
    var from = MemorySegment.ofArray(bytes);
    int flags = from.get(ValueLayout.JAVA_BYTE, at("flags"));
    var whenComplete = (flags & DAMAGED) == 0 ? ReplicaState.COMPLETE : ReplicaState.DAMAGED;
    return new ReplicaHeader(
        (flags & COMPLETE) == 0 ? ReplicaState.SYNCING : whenComplete,
        from.get(LONG, at("generation")),
        from.get(LONG, at("decision")),
        from.get(LONG, at("round")),
        (flags & THIN) != 0,
        (flags & PINNED) != 0,
        from.get(LONG, at("provisioned")),
        new Lineage(
            from.get(LONG, at("family")),
            from.get(LONG, at("parent")),
            from.get(LONG, at("moves"))),
        labeled ? label(from) : null);
  }

  private static ReplicaLabel label(MemorySegment from) {
    return new ReplicaLabel(
        from.get(LONG, at("volume")),
        from.get(LONG, at("branch")),
        (int) from.get(LONG, at("slot")),
        from.get(LONG, at("size")));
  }

  byte[] encode() {
    var bytes = new byte[(int) (label == null ? at("volume") : LAYOUT.byteSize())];
    var to = MemorySegment.ofArray(bytes);
    int flags =
        (isComplete() ? COMPLETE : 0)
            | (state == ReplicaState.DAMAGED ? DAMAGED : 0)
            | (thin ? THIN : 0)
            | (pinned ? PINNED : 0);
    to.set(ValueLayout.JAVA_BYTE, at("format"), FORMAT);
    to.set(ValueLayout.JAVA_BYTE, at("flags"), (byte) flags);
    to.set(LONG, at("generation"), generation);
    to.set(LONG, at("decision"), decision);
    to.set(LONG, at("round"), round);
    to.set(LONG, at("provisioned"), provisioned);
    to.set(LONG, at("family"), lineage.family());
    to.set(LONG, at("parent"), lineage.parent());
    to.set(LONG, at("moves"), lineage.moves());
    if (label != null) {
      to.set(LONG, at("volume"), label.volume());
      to.set(LONG, at("branch"), label.branch());
      to.set(LONG, at("slot"), label.slot());
      to.set(LONG, at("size"), label.sizeBytes());
    }
    return bytes;
  }

  /// Whether it holds all of its generation, damaged or not.
  boolean isComplete() {
    return state != ReplicaState.SYNCING;
  }

  ReplicaHeader withState(ReplicaState state) {
    return new ReplicaHeader(
        state, generation, decision, round, thin, pinned, provisioned, lineage, label);
  }

  ReplicaHeader withGeneration(long generation) {
    return new ReplicaHeader(
        state, generation, decision, round, thin, pinned, provisioned, lineage, label);
  }

  ReplicaHeader withDecision(long decision, long round) {
    return new ReplicaHeader(
        state, generation, decision, round, thin, pinned, provisioned, lineage, label);
  }

  ReplicaHeader withProvisioning(boolean thin, boolean pinned, long provisioned) {
    return new ReplicaHeader(
        state, generation, decision, round, thin, pinned, provisioned, lineage, label);
  }

  ReplicaHeader withLineage(Lineage lineage) {
    return new ReplicaHeader(
        state, generation, decision, round, thin, pinned, provisioned, lineage, label);
  }

  /// Null leaves the label as it is.
  ReplicaHeader withLabel(@Nullable ReplicaLabel newLabel) {
    return newLabel == null
        ? this
        : new ReplicaHeader(
            state, generation, decision, round, thin, pinned, provisioned, lineage, newLabel);
  }

  private static long at(String field) {
    return LAYOUT.byteOffset(MemoryLayout.PathElement.groupElement(field));
  }
}
