package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The durable metadata of a replica.
///
/// @param commandIndex the index of the latest applied command, excluding provisioning
/// @param round the last resync round of that command, or [#NO_ROUND]
/// @param provisionIndex the index of the command that last set it to thin or thick, or 0
/// @param lineage identifies the replicas that it may share blocks with
/// @param label null until a master or a resync source supplies it
@RecordBuilder
record ReplicaHeader(
    ReplicaState state,
    long generation,
    long commandIndex,
    long round,
    boolean thin,
    boolean pinned,
    long provisionIndex,
    Lineage lineage,
    @Nullable ReplicaLabel label,
    LastWrite lastWrite)
    implements ReplicaHeaderRecordBuilder.With {
  static final long NO_ROUND = Long.MIN_VALUE;

  /// Orders two copies of one replica, as a crash during a move or a returning disk leaves them.
  static final Comparator<ReplicaHeader> OLDER_FIRST =
      Comparator.comparingLong(ReplicaHeader::commandIndex)
          .thenComparingLong(ReplicaHeader::round)
          .thenComparing(ReplicaHeader::isComplete)
          .thenComparingLong(header -> header.lineage().moves());

  private static final byte FORMAT = 1;
  private static final int COMPLETE = 1;
  private static final int DAMAGED = 2;
  private static final int THIN = 4;
  private static final int PINNED = 8;
  private static final int INHERITED = 16;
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

  /// Cached, because each batch of writes encodes a header.
  private static final Map<String, Long> OFFSETS = new ConcurrentHashMap<>();

  /// The low 48 bits of [LastWrite#sequence], which follow the other fields if it is known.
  private static final int LAST_WRITE_BYTES = 6;

  /// The last write that a replica has applied.
  ///
  /// @param sequence null if a resync or an older release has written the replica
  /// @param inherited whether it belongs to the generation that the header's was prepared from
  record LastWrite(@Nullable Long sequence, boolean inherited) {
    static final LastWrite UNKNOWN = new LastWrite(null, false);
  }

  /// The origin of a replica's blocks.
  ///
  /// @param family only replicas of one family share blocks
  /// @param parent the replica that it was cloned or copied from, or 0; they share blocks only if
  ///   they are of one family
  /// @param moves the number of moves between disks
  record Lineage(long family, long parent, long moves) {
    /// A placeholder until the replica is placed.
    static final Lineage NONE = new Lineage(0, 0, 0);
  }

  /// The header of a replica that is being created and has applied no command.
  static ReplicaHeader unfinished(boolean thin, boolean pinned) {
    return new ReplicaHeader(
        ReplicaState.SYNCING,
        0,
        0,
        NO_ROUND,
        thin,
        pinned,
        0,
        Lineage.NONE,
        null,
        LastWrite.UNKNOWN);
  }

  static ReplicaHeader decode(long pid, byte[] bytes) throws IOException {
    boolean labeled = bytes.length >= LAYOUT.byteSize();
    int end = fieldBytes(labeled);
    if ((bytes.length != end && bytes.length != end + LAST_WRITE_BYTES)
        || bytes[(int) offsetOf("format")] != FORMAT) {
      throw new IOException(
          "extent %d has a header of an unknown format; run the version of Lumeo that wrote it"
              .formatted(pid));
    }
    var from = MemorySegment.ofArray(bytes);
    int flags = from.get(ValueLayout.JAVA_BYTE, offsetOf("flags"));
    var whenComplete = (flags & DAMAGED) == 0 ? ReplicaState.COMPLETE : ReplicaState.DAMAGED;
    return new ReplicaHeader(
        (flags & COMPLETE) == 0 ? ReplicaState.SYNCING : whenComplete,
        from.get(LONG, offsetOf("generation")),
        from.get(LONG, offsetOf("decision")),
        from.get(LONG, offsetOf("round")),
        (flags & THIN) != 0,
        (flags & PINNED) != 0,
        from.get(LONG, offsetOf("provisioned")),
        new Lineage(
            from.get(LONG, offsetOf("family")),
            from.get(LONG, offsetOf("parent")),
            from.get(LONG, offsetOf("moves"))),
        labeled ? label(from) : null,
        new LastWrite(
            bytes.length == end ? null : sequence(from.asSlice(end)), (flags & INHERITED) != 0));
  }

  private static long sequence(MemorySegment from) {
    return MemorySegment.ofArray(new byte[Long.BYTES]).copyFrom(from).get(LONG, 0);
  }

  private static ReplicaLabel label(MemorySegment from) {
    return new ReplicaLabel(
        from.get(LONG, offsetOf("volume")),
        from.get(LONG, offsetOf("branch")),
        (int) from.get(LONG, offsetOf("slot")),
        from.get(LONG, offsetOf("size")));
  }

  byte[] encode() {
    int end = fieldBytes(label != null);
    var bytes = new byte[end + (lastWrite.sequence() == null ? 0 : LAST_WRITE_BYTES)];
    var to = MemorySegment.ofArray(bytes);
    int flags =
        (isComplete() ? COMPLETE : 0)
            | (state == ReplicaState.DAMAGED ? DAMAGED : 0)
            | (thin ? THIN : 0)
            | (pinned ? PINNED : 0)
            | (lastWrite.inherited() ? INHERITED : 0);
    to.set(ValueLayout.JAVA_BYTE, offsetOf("format"), FORMAT);
    to.set(ValueLayout.JAVA_BYTE, offsetOf("flags"), (byte) flags);
    to.set(LONG, offsetOf("generation"), generation);
    to.set(LONG, offsetOf("decision"), commandIndex);
    to.set(LONG, offsetOf("round"), round);
    to.set(LONG, offsetOf("provisioned"), provisionIndex);
    to.set(LONG, offsetOf("family"), lineage.family());
    to.set(LONG, offsetOf("parent"), lineage.parent());
    to.set(LONG, offsetOf("moves"), lineage.moves());
    if (label != null) {
      to.set(LONG, offsetOf("volume"), label.volume());
      to.set(LONG, offsetOf("branch"), label.branch());
      to.set(LONG, offsetOf("slot"), label.slot());
      to.set(LONG, offsetOf("size"), label.sizeBytes());
    }
    if (lastWrite.sequence() != null) {
      var sequence = MemorySegment.ofArray(new byte[Long.BYTES]);
      sequence.set(LONG, 0, lastWrite.sequence());
      MemorySegment.copy(sequence, 0, to, end, LAST_WRITE_BYTES);
    }
    return bytes;
  }

  /// Returns the sequence number of its last write in a committed generation, or null if unknown.
  /// The header must have that generation, or one that was prepared from it.
  @Nullable Long lastWriteIn(long committed) {
    if (generation == committed && lastWrite.inherited()) {
      return 0L;
    }
    return lastWrite.sequence();
  }

  /// Whether it holds all of its generation, damaged or not.
  boolean isComplete() {
    return state != ReplicaState.SYNCING;
  }

  /// Whether a move between the tiers may use space that is reserved for thick extents.
  boolean mayTierIntoReservations() {
    return pinned && !thin;
  }

  ReplicaHeader withCommandIndex(long commandIndex, long round) {
    return with().commandIndex(commandIndex).round(round).build();
  }

  ReplicaHeader withProvisioning(boolean thin, boolean pinned, long provisionIndex) {
    return with().thin(thin).pinned(pinned).provisionIndex(provisionIndex).build();
  }

  /// Null leaves the label as it is.
  @Override
  public ReplicaHeader withLabel(@Nullable ReplicaLabel newLabel) {
    return newLabel == null ? this : with().label(newLabel).build();
  }

  private static int fieldBytes(boolean labeled) {
    return (int) (labeled ? LAYOUT.byteSize() : offsetOf("volume"));
  }

  private static long offsetOf(String field) {
    return OFFSETS.computeIfAbsent(
        field, _ -> LAYOUT.byteOffset(MemoryLayout.PathElement.groupElement(field)));
  }
}
