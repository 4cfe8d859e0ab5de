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
              "a flush is acknowledged before the data is durable",
              new Edit(
                  "datanode/ReplicaWriteSession",
                  "return replica.flush();",
                  "return ClusterFutures.done();")),
          fault(
              "durability",
              "a write-through is acknowledged like a plain write",
              new Edit(
                  "gateway/PendingWrite",
                  "acknowledged = isWriteThrough() ? durable : new CompletableFuture<>();",
                  "acknowledged = isWriteThrough() ? resolved : new CompletableFuture<>();"),
              new Edit("gateway/PendingWrite", "through && mayFlush", "false")),
          fault(
              "incarnation",
              "a restarted datanode counts as having flushed",
              new Edit(
                  "gateway/GatewayWriteSession",
                  "stop(List.of()); //",
                  "onConfirmed(link, sequence, true); //")),
          fault(
              "incarnation",
              "a failed flush is ignored",
              new Edit(
                  "datanode/AsyncDisk",
                  "flushFailed = true; throw new IOException(\"a flush failed: \" + e.getMessage(), e);",
                  "")),
          fault(
              "epoch",
              "a new generation does not fence the old session",
              new Edit(
                  "datanode/ReplicaCommandHandler",
                  "replica.fence(replica.supersededError(entry.generation()));",
                  "")),
          fault(
              "epoch",
              "a lease is resumed after another gateway has attached the volume",
              new Edit(
                  "metadata/rules/LeaseCommandHandler",
                  "if (command.resumeEpoch() == 0) {",
                  "if (row.resumableEpoch == 0) {")),
          fault(
              "leased reads",
              "a read is served without a valid lease",
              new Edit("gateway/VolumeReader", "lease.confirm()", "ClusterFutures.done()")),
          fault(
              "leased reads",
              "a deposed leader renews leases",
              new Edit(
                  "master/lease/LeaseManager",
                  "leases.forEach(this::extend); return term.confirmLeadership()",
                  "return ClusterFutures.done()")),
          fault(
              "leased reads",
              "a new leader does not wait for existing leases to expire",
              new Edit(
                  "master/lease/LeaseManager",
                  "seen.renewedNanos = term.nanos();",
                  "seen.renewedNanos = term.nanos() - expiry.toNanos();")),
          fault(
              "leased reads",
              "a lease is counted from the reply to its renewal",
              new Edit(
                  "gateway/GatewayLease",
                  "long until = sentNanos +",
                  "long until = context.loop().nanos() +")),
          fault(
              "handover",
              "a client that has written takes the lease back",
              new Edit("gateway/MigratableVolume", "&& !volume.isChanged()", "")),
          fault(
              "handover",
              "a standby ignores a rollback",
              new Edit(
                  "gateway/MigratableVolume", "!Objects.equals(branch, found.branch())", "false")),
          fault(
              "attachment tag",
              "an excluded gateway is not fenced when the change returns",
              new Edit("master/lease/LeaseManager", "!isOutdated.test(holder)", "true")),
          fault(
              "linearizable reads",
              "a follower of another leader counts toward the quorum",
              new Edit("master/term/LeadershipVerifier", "node.equals(reply.leader())", "true")),
          fault(
              "linearizable reads",
              "a read joins a round that began before it",
              new Edit(
                  "master/term/LeadershipVerifier",
                  "waiting = new ArrayList<>(); probing = true;",
                  "probing = true;"),
              new Edit(
                  "master/term/LeadershipVerifier",
                  "probing = false;",
                  "waiting = new ArrayList<>(); probing = false;")),
          fault(
              "replica membership",
              "a write is acknowledged before a failed replica is evicted",
              new Edit(
                  "gateway/GatewayWriteSession",
                  "for (var link : links) { appliedByAll =",
                  "for (var link : links) { if (link.failure != null && !all(l -> l.failure != null)) { link.applied = sent(); link.flushed = flushRequested; } appliedByAll =")),
          fault(
              "replica membership",
              "an evicted replica stays current",
              new Edit(
                  "metadata/rules/ExtentLifecycleHandler",
                  "current.contains(node.id())",
                  "current.contains(node.id()) || extent.isCurrentOn(node)")),
          fault(
              "overlapping writes",
              "a read does not wait for a write that overlaps it",
              new Edit(
                  "gateway/ExtentWriter",
                  "change == null ? ClusterFutures.done() : change.resolved",
                  "ClusterFutures.done()")),
          fault(
              "overlapping writes",
              "a replica applies a batch out of order",
              new Edit(
                  "datanode/ReplicaWriteSession", "batch.add(change);", "batch.addFirst(change);")),
          fault(
              "overlapping writes",
              "a read is served in the middle of a replay",
              new Edit("gateway/ExtentWriter", "readable = new CompletableFuture<>();", "")),
          fault(
              "overlapping writes",
              "a write that only some replicas reject fails without evicting them",
              new Edit(
                  "gateway/GatewayWriteSession",
                  "all(link -> link.refusedFrom <= applied + 1)",
                  "first.refusedFrom <= applied + 1")),
          fault(
              "resync",
              "a resync misses writes between its rounds",
              new Edit(
                  "datanode/ResyncRound",
                  "var changed = changes.changed().toBitSet();",
                  "var changed = new BitSet();")),
          fault(
              "resync",
              "a resync keeps blocks that were trimmed on the source",
              new Edit(
                  "datanode/ResyncRound",
                  "return change(single, () -> punch(single));",
                  "return ClusterFutures.done();")),
          fault(
              "resync",
              "a replica becomes current although the extent changed during its resync",
              new Edit(
                  "master/repair/ReplicaCopyTask",
                  "now.version() == extent.version() ? commit(extent)",
                  "ExtentCloser.isQuiescent(now) ? commit(now)")),
          fault(
              "crash recovery",
              "replicas are not compared after a takeover",
              new Edit("master/lease/ExtentRecoveryManager", "nodes.size() > 1 &&", "false &&")),
          fault(
              "crash recovery",
              "an extent is closed without a flush",
              new Edit(
                  "gateway/ExtentWriter",
                  "drained != null && session.isClean()",
                  "drained != null && session.flush() != null")),
          fault(
              "copy-on-write",
              "a volume writes in place after a snapshot",
              new Edit(
                  "metadata/rules/ExtentLifecycleHandler",
                  "if (row.cow.get(command.slot())) {",
                  "row.cow.clear(command.slot()); if (row.cow.get(command.slot())) {")),
          fault(
              "copy-on-write",
              "a child extent is created without its parent's data",
              new Edit("datanode/ReplicaCommandHandler", "entry.origin() == 0", "true")),
          fault(
              "copy-on-write",
              "a new replica becomes current before it is durable",
              new Edit(
                  "datanode/ReplicaMover",
                  "return disk.flush() .thenApply(done -> { table.put(replica, disk, header);",
                  "return ClusterFutures.done().thenApply(done -> { table.put(replica, disk, header);")),
          fault(
              "snapshots",
              "a snapshot is taken while extents are open",
              new Edit(
                  "metadata/rules/VolumeChangeHandler",
                  "validationMode == ValidationMode.ALL && !row.active.isEmpty()",
                  "false")),
          fault(
              "trim",
              "a trim also discards partial blocks",
              new Edit(
                  "gateway/AttachedVolume",
                  "long begin = Math.ceilDiv(offset, block) * block;",
                  "long begin = offset;")),
          fault(
              "stale commands",
              "a datanode executes a superseded resync",
              new Edit(
                  "datanode/ResyncHandler",
                  "command.commandIndex() < replica.commandIndex() || (sameCommand && command.round() < round)",
                  "false")),
          fault(
              "stale commands",
              "a datanode executes a superseded deletion",
              new Edit(
                  "datanode/ReplicaCommandHandler",
                  "replica.commandIndex() > request.commandIndex()",
                  "false")),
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
                  "datanode/ReplicaReadHandler",
                  "throw damage;",
                  "return completedFuture(new DataReply(MemorySegment.ofArray(new byte[lengthBytes])));")),
          fault(
              "checksums",
              "a damaged replica is never repaired",
              new Edit(
                  "master/repair/ReplicaRepairer", "if (!damaged.isEmpty()) {", "if (false) {")),
          fault(
              "tiers",
              "a pinned extent is never promoted to the performance tier",
              new Edit(
                  "datanode/TierMigrator",
                  "placePinned(movable).or(() -> placeHottest(movable))",
                  "placeHottest(movable)")),
          fault(
              "tiers",
              "nothing is demoted from a full performance tier",
              new Edit("datanode/TierMigrator", "return crowded.isEmpty()", "return true")),
          fault(
              "restore",
              "restored masters reuse pids",
              new Edit(
                  "metadata/MasterRestoreReconciler",
                  "Math.max(tables.lastPid, reportSet.maxPid()) + PID_GAP",
                  "tables.lastPid")),
          fault(
              "restore",
              "restored masters choose an old generation",
              new Edit(
                  "metadata/ReplicaReportSet",
                  ".max(Comparator.naturalOrder())",
                  ".min(Comparator.naturalOrder())")),
          fault(
              "restore",
              "restored masters do not wait for every datanode",
              new Edit(
                  "master/restore/RestoreLeaderRole",
                  "expected.addAll(backup.datanodes());",
                  "expected.retainAll(listings.keySet());")),
          fault(
              "restore",
              "orphan extents are deleted as garbage",
              new Edit(
                  "metadata/restore/BackupRestoreState",
                  "extent != null && extent.nodes().contains(node)",
                  "false")),
          fault(
              "file garbage collection",
              "a sparse segment is collected before it is compacted",
              new Edit(
                  "master/files/FileGarbageCollector",
                  "files().sparseSegments(true)",
                  "files().sparseSegments(false)"),
              new Edit(
                  "metadata/files/FileSegmentChangeHandler",
                  "if (segment.spanCount > 0) {",
                  "if (false) {")),
          fault(
              "file garbage collection",
              "the replicas of a segment are collected before its fragments are written",
              new Edit(
                  "master/repair/ErasureCodingScheduler",
                  "if (fragments.stream().allMatch(ErasureCodingScheduler::isUp)) { run(it, verify(it, 0));",
                  "{ run(it, verify(it, it.stripe().rows()));"),
              new Edit(
                  "metadata/stripes/StripeCommandHandler",
                  "|| tables.accounting.stripes.upFragments(stripe) < row.slots.length",
                  "")),
          fault(
              "erasure coding",
              "an unsealed segment is erasure-coded, so its fragments mix generations",
              new Edit(
                  "metadata/StripeMetadataView",
                  "segment.sealedAt != null && !segment.isSparse(tables.geometry)",
                  "segment.endBytes > 0"),
              new Edit(
                  "metadata/StripeMetadataView",
                  "&& Duration.between(segment.sealedAt, now).abs().compareTo(erasureCoding.after()) >= 0",
                  ""),
              new Edit("metadata/stripes/StripeCommandHandler", "!row.volume.snapshot() ||", ""),
              new Edit(
                  "metadata/stripes/StripeCommandHandler",
                  "var source = original.volume;",
                  "var source = original.volume; if (!source.snapshot()) { throw new ClusterException(Code.STALE, \"unsealed\"); }"),
              new Edit(
                  "master/repair/ErasureCodingScheduler",
                  "run(it, verify(it, 0));",
                  "run(it, verify(it, it.stripe().rows()));")),
          fault(
              "upgrade",
              "the leader logs a command that an old master cannot read",
              new Edit(
                  "master/term/ProposalBatcher",
                  "oldest.isBefore(settings.requiredVersion().apply(command))",
                  "false")),
          fault(
              "space",
              "garbage is never deleted",
              new Edit(
                  "master/repair/DatanodeReconciler", "if (garbage.isEmpty()) {", "if (true) {")),
          fault(
              "space",
              "space used by thin extents is not counted as allocated",
              new Edit(
                  "metadata/space/DatanodeSpaceAccounting",
                  "Math.max(accountedBytes(), usedBytes)",
                  "thick * geometry.extentBytes()")));

  private PlantedFaults() {}

  private static PlantedFault fault(String rule, String name, Edit... edits) {
    return new PlantedFault(name, rule, List.of(edits));
  }
}
