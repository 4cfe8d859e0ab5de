package io.lumeo.cluster.consensus;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The members whose addresses differ from those in the Raft configuration, stored next to a
/// master's Raft directory.
///
/// The configuration cannot change without a quorum, and Ratis ignores a change of addresses alone.
/// Raft counts members by name, so masters that disagree on addresses still agree on the quorum.
final class MovedMembersFile {
  private final Path file;

  MovedMembersFile(Path directory) {
    file = directory.resolveSibling(directory.getFileName() + ".addresses");
  }

  /// Returns `members` at the addresses in `moved`.
  static List<RaftMember> apply(List<RaftMember> moved, List<RaftMember> members) {
    return members.stream()
        .map(member ->
            moved.stream().filter(it -> it.node().equals(member.node())).findAny().orElse(member))
        .toList();
  }

  List<RaftMember> read() throws IOException {
    return Files.exists(file)
        ? JsonRecordMapper.listFromTree(
            Json.read(file.toString(), Files.readAllBytes(file)), RaftMember.class)
        : List.of();
  }

  void add(List<RaftMember> moved) throws IOException {
    write(Stream.concat(apply(moved, read()).stream(), moved.stream()).distinct().toList());
  }

  /// Forgets removed members, which may rejoin at any address, and returns the others.
  List<RaftMember> retain(Predicate<String> isMember) throws IOException {
    var all = read();
    var kept = all.stream().filter(it -> isMember.test(it.node())).toList();
    if (!kept.equals(all)) {
      write(kept);
    }
    return kept;
  }

  void clear() throws IOException {
    Files.deleteIfExists(file);
  }

  private void write(List<RaftMember> moved) throws IOException {
    try (var parent = TrustedDirectory.openParentOf(file)) {
      parent.write(
          String.valueOf(file.getFileName()),
          Json.write(JsonRecordMapper.toTree(moved)),
          TrustedDirectory.READABLE);
    }
  }
}
