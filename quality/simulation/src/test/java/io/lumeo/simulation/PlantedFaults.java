package io.lumeo.simulation;

import io.lumeo.simulation.PlantedFault.Edit;
import java.util.List;

/// The bugs that the simulator must find. `docs/design/cluster-simulation.md` lists them with their
/// seeds.
final class PlantedFaults {
  static final List<PlantedFault> ALL =
      List.of(
          fault(
              "durability",
              "a flush is answered before the disk has it",
              new Edit("datanode/WriteSession", "return replica.flush();", "return Steps.done();")),
          fault(
              "durability",
              "a write-through is answered like a plain write",
              new Edit(
                  "gateway/Change",
                  "answered = isThrough() ? durable : new CompletableFuture<>();",
                  "answered = isThrough() ? settled : new CompletableFuture<>();"),
              new Edit("gateway/Change", "through && mayFlush", "false")),
          fault(
              "incarnation",
              "a datanode that has restarted counts as having flushed",
              new Edit(
                  "gateway/WriteSession",
                  "stop(List.of()); // it has restarted",
                  "confirmed(link, sequence, true); //")),
          fault(
              "incarnation",
              "a failed flush is forgotten",
              new Edit(
                  "datanode/ActiveDisk",
                  "flushFailed = true; throw new IOException(\"a flush failed: \" +"
                      + " e.getMessage(), e);",
                  "")),
          fault(
              "epoch",
              "a new generation leaves the old session alive",
              new Edit(
                  "datanode/Decisions",
                  "replica.fence(replica.superseded(wanted.generation()));",
                  "")),
          fault(
              "epoch",
              "a lease is resumed after another gateway has had the volume",
              new Edit(
                  "metadata/rules/Leases",
                  "if (command.resumes() == 0) {",
                  "if (row.resumableEpoch == 0) {")),
          fault(
              "leased reads",
              "a read is answered without a valid lease",
              new Edit("gateway/VolumeReader", "lease.confirm()", "Surroundings.done()")),
          fault(
              "leased reads",
              "a deposed leader renews leases",
              new Edit(
                  "master/lease/Leases",
                  "leases.forEach(this::extend); return term.confirm()",
                  "return Futures.done()")),
          fault(
              "leased reads",
              "a new leader does not wait out the leases of the old one",
              new Edit(
                  "master/lease/Leases",
                  "seen.renewedNanos = term.nanos();",
                  "seen.renewedNanos = term.nanos() - expiry.toNanos();")),
          fault(
              "leased reads",
              "a lease is counted from the reply to its renewal",
              new Edit(
                  "gateway/HeldLease",
                  "long until = sentNanos +",
                  "long until = around.loop().nanos() +")),
          fault(
              "linearizable reads",
              "a follower of another leader counts as a voice",
              new Edit(
                  "master/leader/Confirmations",
                  "one.code() == other.code() &&",
                  "one.code() == other.code() ||")),
          fault(
              "linearizable reads",
              "a read joins a round that began before it",
              new Edit(
                  "master/leader/Confirmations",
                  "waiting = new ArrayList<>(); asking = true;",
                  "asking = true;"),
              new Edit(
                  "master/leader/Confirmations",
                  "asking = false;",
                  "waiting = new ArrayList<>(); asking = false;")),
          fault(
              "who is current",
              "a write is acknowledged without a replica that is not struck yet",
              new Edit(
                  "gateway/WriteSession",
                  "for (var link : links) { appliedByAll =",
                  "for (var link : links) { if (link.failure != null && !all(l -> l.failure"
                      + " != null)) { link.applied = sent(); link.flushed = flushAsked; } appliedByAll =")),
          fault(
              "who is current",
              "a struck replica stays current",
              new Edit(
                  "metadata/rules/Generations",
                  "current.contains(node.id())",
                  "current.contains(node.id()) || extent.isCurrentOn(node)")),
          fault(
              "overlapping writes",
              "a read does not wait for a write that overlaps it",
              new Edit(
                  "gateway/ExtentWriter",
                  "change == null ? Surroundings.done() : change.settled",
                  "Surroundings.done()")),
          fault(
              "overlapping writes",
              "a replica applies the changes of a batch in another order",
              new Edit("datanode/WriteSession", "batch.add(change);", "batch.addFirst(change);")),
          fault(
              "overlapping writes",
              "a read is served in the middle of a replay",
              new Edit("gateway/ExtentWriter", "readable = new CompletableFuture<>();", "")),
          fault(
              "overlapping writes",
              "a write that some replicas have refused fails, and none is struck",
              new Edit(
                  "gateway/WriteSession",
                  "all(link -> link.refusedFrom <= applied + 1)",
                  "first.refusedFrom <= applied + 1")),
          fault(
              "coming back",
              "a copy misses what was written between its rounds",
              new Edit(
                  "datanode/SyncRound",
                  "var changed = survey.changed().toBitSet();",
                  "var changed = new BitSet();")),
          fault(
              "coming back",
              "a copy keeps blocks that were trimmed while it was away",
              new Edit(
                  "datanode/SyncRound",
                  "return change(block, () -> punch(block));",
                  "return Steps.done();")),
          fault(
              "coming back",
              "a copy becomes current although its extent was written meanwhile",
              new Edit(
                  "master/repair/ReplicaCopy",
                  "now.version() == extent.version() ? commit(extent)",
                  "Drains.isQuiet(now) ? commit(now)")),
          fault(
              "after a crash",
              "replicas are not compared after a takeover",
              new Edit("master/lease/Recovery", "nodes.size() > 1 &&", "false &&")),
          fault(
              "after a crash",
              "an extent is closed without a flush",
              new Edit(
                  "gateway/ExtentWriter",
                  "drained != null && session.isClean()",
                  "drained != null && session.flush() != null")),
          fault(
              "copy-on-write",
              "a volume writes in place after a snapshot",
              new Edit(
                  "metadata/rules/Generations",
                  "if (row.cow.get(command.slot())) {",
                  "row.cow.clear(command.slot()); if (row.cow.get(command.slot())) {")),
          fault(
              "copy-on-write",
              "a child is made without its parent",
              new Edit("datanode/Decisions", "wanted.origin() == 0", "true")),
          fault(
              "copy-on-write",
              "a new replica is current before its making is durable",
              new Edit(
                  "datanode/Mover",
                  "return disk.flush() .thenApply(done -> { table.put(replica, disk, header);",
                  "return Steps.done().thenApply(done -> { table.put(replica, disk, header);")),
          fault(
              "snapshots",
              "a snapshot is taken while extents are open",
              new Edit(
                  "metadata/rules/VolumeChanges",
                  "scrutiny == Scrutiny.ALL && !row.active.isEmpty()",
                  "false")),
          fault(
              "trim",
              "a trim takes the edges of its range too",
              new Edit(
                  "gateway/AttachedVolume",
                  "long begin = Math.ceilDiv(offset, block) * block;",
                  "long begin = offset;")),
          fault(
              "old commands",
              "a datanode obeys a sync that a later decision has overtaken",
              new Edit(
                  "datanode/Syncs",
                  "order.decision() < replica.decision() || (sameDecision && order.round() <"
                      + " round)",
                  "false")),
          fault(
              "old commands",
              "a datanode obeys a deletion that a later decision has overtaken",
              new Edit("datanode/Decisions", "replica.decision() > request.decision()", "false")),
          fault(
              "flush",
              "a flush covers only one extent",
              new Edit(
                  "gateway/AttachedVolume",
                  "writers.values().stream().map(ExtentWriter::flush)",
                  "writers.values().stream().limit(1).map(ExtentWriter::flush)")),
          fault(
              "checksums",
              "a block that fails its checksum is read as zeroes",
              new Edit(
                  "datanode/Reads",
                  "throw damage;",
                  "return completedFuture(new Data(MemorySegment.ofArray(new byte[lengthBytes])));")),
          fault(
              "checksums",
              "damage is never mended",
              new Edit("master/repair/Mending", "if (!damaged.isEmpty()) {", "if (false) {")),
          fault(
              "tiers",
              "a pinned extent is never lifted into the performance tier",
              new Edit("datanode/Tiering", "return pinned || (", "return !pinned && (")),
          fault(
              "tiers",
              "nothing sinks from a full performance tier",
              new Edit("datanode/Tiering", "(cold || hurried)", "cold")),
          fault(
              "restore",
              "masters from a backup begin at its pids",
              new Edit(
                  "metadata/Settlement",
                  "Math.max(tables.lastPid, census.highestPid()) + PID_LEAP",
                  "tables.lastPid")),
          fault(
              "restore",
              "masters from a backup take an old generation for the newest",
              new Edit(
                  "metadata/Census",
                  ".max(Comparator.naturalOrder())",
                  ".min(Comparator.naturalOrder())")),
          fault(
              "restore",
              "masters from a backup do not wait for a datanode",
              new Edit(
                  "master/restore/Restoration",
                  "expected.addAll(backup.datanodes());",
                  "expected.retainAll(listings.keySet());")),
          fault(
              "restore",
              "what the backup does not know is garbage",
              new Edit(
                  "metadata/restore/BackupTables",
                  "extent != null && extent.nodes().contains(node)",
                  "false")),
          fault(
              "garbage of files",
              "a sparse segment is collected before it is compacted",
              new Edit(
                  "master/files/FileCollector", "files().sparse(true)", "files().sparse(false)"),
              new Edit(
                  "metadata/files/SegmentChanges",
                  "if (!segment.spans.isEmpty()) {",
                  "if (false) {")),
          fault(
              "garbage of files",
              "the replicas of a segment are collected before its fragments are made",
              new Edit(
                  "master/repair/Coder",
                  "if (fragments.stream().allMatch(Coder::isUp)) { run(it, prove(it, 0));",
                  "{ run(it, prove(it, it.stripe().rows()));"),
              new Edit(
                  "metadata/stripes/Stripes",
                  "|| tables.ledger.stripes.upFragments(stripe) < row.slots.length",
                  "")),
          fault(
              "coding",
              "a segment is coded while it is written, so its fragments are of mixed generations",
              new Edit(
                  "metadata/StripeQueries",
                  "segment.sealedAt != null && !segment.isSparse(tables.geometry)",
                  "segment.endBytes > 0"),
              new Edit(
                  "metadata/StripeQueries",
                  "&& Duration.between(segment.sealedAt, now).compareTo(coding.after()) >= 0",
                  ""),
              new Edit("metadata/stripes/Stripes", "!row.volume.snapshot() ||", ""),
              new Edit(
                  "metadata/stripes/Stripes",
                  "var of = original.volume;",
                  "var of = original.volume; if (!of.snapshot()) { throw new ClusterException(Code.STALE, \"unsealed\"); }"),
              new Edit(
                  "master/repair/Coder",
                  "run(it, prove(it, 0));",
                  "run(it, prove(it, it.stripe().rows()));")),
          fault(
              "upgrade",
              "the leader logs a command that an old master cannot read",
              new Edit(
                  "master/leader/Proposals",
                  "oldest.isBefore(settings.requiredVersion().apply(command))",
                  "false")),
          fault(
              "space",
              "garbage is never deleted",
              new Edit("master/membership/Audit", "if (garbage.isEmpty()) {", "if (true) {")),
          fault(
              "space",
              "what thin extents hold is not counted as allocated",
              new Edit(
                  "metadata/space/NodeSpace",
                  "Math.max(bookedBytes(), usedBytes)",
                  "thick * geometry.extentBytes()")));

  private PlantedFaults() {}

  private static PlantedFault fault(String rule, String name, Edit... edits) {
    return new PlantedFault(name, rule, List.of(edits));
  }
}
