package io.lumeo.simulation;

import io.lumeo.simulation.PlantedFault.Edit;
import java.util.List;

/// The bugs that the simulator must find. `docs/design/cluster-simulation.md` lists them too.
final class PlantedFaults {
  static final List<PlantedFault> ALL =
      List.of(
          fault(
              "durability",
              "a flush is answered before the disk has it",
              1,
              new Edit("datanode/WriteSession", "return replica.flush();", "return Steps.done();")),
          fault(
              "durability",
              "a write-through is answered like a plain write",
              1,
              new Edit(
                  "gateway/Change",
                  "answered = isThrough() ? durable : new CompletableFuture<>();",
                  "answered = isThrough() ? settled : new CompletableFuture<>();"),
              new Edit("gateway/Change", "through && mayFlush", "false")),
          fault(
              "incarnation",
              "a datanode that has restarted counts as having flushed",
              4,
              new Edit(
                  "gateway/WriteSession",
                  "stop(List.of()); // it has restarted",
                  "confirmed(link, sequence, true); //")),
          fault(
              "incarnation",
              "a failed flush is forgotten",
              3,
              new Edit(
                  "datanode/ActiveDisk",
                  "flushFailed = true; throw new IOException(\"a flush failed: \" +"
                      + " e.getMessage(), e);",
                  "")),
          fault(
              "epoch",
              "a new generation leaves the old session alive",
              74,
              new Edit(
                  "datanode/Decisions",
                  "replica.fence(replica.superseded(wanted.generation()));",
                  "")),
          fault(
              "epoch",
              "a lease is resumed after another gateway has had the volume",
              8,
              new Edit(
                  "metadata/Leases",
                  "if (command.resumes() == 0) {",
                  "if (row.resumableEpoch == 0) {")),
          fault(
              "leased reads",
              "a read is answered without a valid lease",
              36,
              new Edit("gateway/VolumeReader", "lease.confirm()", "Surroundings.done()")),
          fault(
              "leased reads",
              "a deposed leader renews leases",
              240,
              new Edit(
                  "master/Leases",
                  "leases.forEach(this::extend); return term.confirm()",
                  "return Futures.done()")),
          fault(
              "leased reads",
              "a new leader does not wait out the leases of the old one",
              17,
              new Edit(
                  "master/Leases",
                  "seen.renewedNanos = term.nanos();",
                  "seen.renewedNanos = term.nanos() - expiry.toNanos();")),
          fault(
              "leased reads",
              "a lease is counted from the reply to its renewal",
              324,
              new Edit(
                  "gateway/HeldLease",
                  "long until = sentNanos +",
                  "long until = around.loop().nanos() +")),
          fault(
              "who is current",
              "a write is acknowledged without a replica that is not struck yet",
              3,
              new Edit(
                  "gateway/WriteSession",
                  "for (var link : links) { appliedByAll =",
                  "for (var link : links) { if (link.failure != null && !all(l -> l.failure"
                      + " != null)) { link.applied = sent(); link.flushed = flushAsked; } appliedByAll =")),
          fault(
              "who is current",
              "a struck replica stays current",
              1,
              new Edit(
                  "metadata/Generations",
                  "current.contains(node.id())",
                  "current.contains(node.id()) || extent.isCurrentOn(node)")),
          fault(
              "overlapping writes",
              "a read does not wait for a write that overlaps it",
              18,
              new Edit(
                  "gateway/ExtentWriter",
                  "change == null ? Surroundings.done() : change.settled",
                  "Surroundings.done()")),
          fault(
              "overlapping writes",
              "a replica applies the changes of a batch in another order",
              3,
              new Edit("datanode/WriteSession", "batch.add(change);", "batch.addFirst(change);")),
          fault(
              "overlapping writes",
              "a read is served in the middle of a replay",
              3,
              new Edit("gateway/ExtentWriter", "readable = new CompletableFuture<>();", "")),
          fault(
              "overlapping writes",
              "a write that some replicas have refused fails, and none is struck",
              148,
              new Edit(
                  "gateway/WriteSession",
                  "all(link -> link.refusedFrom <= applied + 1)",
                  "first.refusedFrom <= applied + 1")),
          fault(
              "coming back",
              "a copy misses what was written between its rounds",
              15,
              new Edit(
                  "datanode/SyncRound",
                  "var changed = survey.changed().toBitSet();",
                  "var changed = new BitSet();")),
          fault(
              "coming back",
              "a copy keeps blocks that were trimmed while it was away",
              21,
              new Edit(
                  "datanode/SyncRound",
                  "return change(block, store -> store.zero(replica.pid, offset(block),"
                      + " blockBytes, true));",
                  "return Steps.done();")),
          fault(
              "after a crash",
              "replicas are not compared after a takeover",
              6,
              new Edit("master/Recovery", "nodes.size() > 1 &&", "false &&")),
          fault(
              "after a crash",
              "an extent is closed without a flush",
              3,
              new Edit(
                  "gateway/ExtentWriter",
                  "drained != null && session.isClean()",
                  "drained != null && session.flush() != null")),
          fault(
              "copy-on-write",
              "a volume writes in place after a snapshot",
              1,
              new Edit(
                  "metadata/Generations",
                  "if (row.cow.get(command.slot())) {",
                  "row.cow.clear(command.slot()); if (row.cow.get(command.slot())) {")),
          fault(
              "copy-on-write",
              "a child is made without its parent",
              1,
              new Edit("datanode/Decisions", "wanted.origin() == 0", "true")),
          fault(
              "copy-on-write",
              "a new replica is current before its making is durable",
              20,
              new Edit(
                  "datanode/Mover",
                  "return disk.flush() .thenApply(done -> { table.put(replica, disk, header);",
                  "return Steps.done().thenApply(done -> { table.put(replica, disk, header);")),
          fault(
              "snapshots",
              "a snapshot is taken while extents are open",
              2,
              new Edit(
                  "metadata/VolumeChanges",
                  "scrutiny == Scrutiny.ALL && !row.active.isEmpty()",
                  "false")),
          fault(
              "trim",
              "a trim takes the edges of its range too",
              1,
              new Edit(
                  "gateway/AttachedVolume",
                  "long begin = Math.ceilDiv(offset, block) * block;",
                  "long begin = offset;")),
          fault(
              "old commands",
              "a datanode obeys a sync that a later decision has overtaken",
              320,
              new Edit(
                  "datanode/Syncs",
                  "order.decision() < replica.decision() || (sameDecision && order.round() <"
                      + " round)",
                  "false")),
          fault(
              "flush",
              "a flush covers only one extent",
              4,
              new Edit(
                  "gateway/AttachedVolume",
                  "writers.values().stream().map(ExtentWriter::flush)",
                  "writers.values().stream().limit(1).map(ExtentWriter::flush)")),
          fault(
              "checksums",
              "a block that fails its checksum is read as zeroes",
              16,
              new Edit(
                  "datanode/Reads",
                  "throw damage;",
                  "return completedFuture(new Data(MemorySegment.ofArray(new byte[lengthBytes])));")),
          fault(
              "checksums",
              "damage is never mended",
              33,
              new Edit("master/Mending", "if (!damaged.isEmpty()) {", "if (false) {")),
          fault(
              "space",
              "garbage is never deleted",
              2,
              new Edit("master/Audit", "if (garbage.isEmpty()) {", "if (true) {")),
          fault(
              "space",
              "what thin extents hold is not counted as allocated",
              1,
              new Edit(
                  "metadata/NodeSpace",
                  "Math.max(bookedBytes(), usedBytes)",
                  "thick * geometry.extentBytes()")));

  private PlantedFaults() {}

  private static PlantedFault fault(String rule, String name, long seed, Edit... edits) {
    return new PlantedFault(name, rule, seed, List.of(edits));
  }
}
