package io.lumeo.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Aliases and hints for commonly guessed commands. An unambiguous alias runs its command; an
/// ambiguous one lists the candidates.
final class CommandAliases {

  private CommandAliases() {}

  /// Expands a leading alias and its options.
  static List<String> expand(List<String> typed) {
    var arguments = new ArrayList<>(typed);
    if (!arguments.isEmpty()) {
      arguments.addAll(0, command(arguments.removeFirst()));
    }
    if (arguments.size() > 1) {
      var verb = verb(arguments.getFirst(), arguments.remove(1));
      arguments.addAll(1, verb);
    }
    if (arguments.size() <= 2 || arguments.equals(typed)) {
      return arguments;
    }
    var alias = command(typed.getFirst()).size() > 1 ? typed.getFirst() : typed.get(1);
    int end = arguments.contains("--") ? arguments.indexOf("--") : arguments.size();
    var expanded = new ArrayList<String>();
    for (int i = 0; i < arguments.size(); i++) {
      expanded.addAll(i < end ? options(alias, arguments.get(i)) : List.of(arguments.get(i)));
    }
    return expanded;
  }

  /// Translates the familiar options of the Unix command with the same name. Sizes always have
  /// units, so `-h` is ignored; `ls -h` alone still prints help.
  private static List<String> options(String alias, String word) {
    return switch (alias + " " + word) {
      case "ls -l", "ls -lh" -> List.of("--output=wide");
      case "ls -la", "ls -al", "ls -lah", "ls -alh" -> List.of("--all", "--output=wide");
      case "df -h", "du -h", "du -sh" -> List.of();
      case "rm -f" -> List.of("--yes");
      default -> List.of(word);
    };
  }

  private static List<String> command(String word) {
    return switch (word) {
      case "ls", "list", "du", "volumes" -> List.of("volume", "list");
      case "df", "status", "pools" -> List.of("pool", "list");
      case "rm", "delete", "remove" -> List.of("volume", "delete");
      case "mv" -> List.of("volume", "rename");
      case "unmount" -> List.of("volume", "umount");
      case "create", "show", "rename", "resize", "mount", "umount", "attach", "detach" ->
          List.of("volume", word);
      case "snap" -> List.of("snapshot");
      case "snapshots" -> List.of("snapshot", "list");
      case "rollback" -> List.of("snapshot", "rollback");
      case "policies" -> List.of("policy", "list");
      default -> List.of(word);
    };
  }

  private static List<String> verb(String command, String word) {
    return switch (command + " " + word) {
      case "volume ls",
          "snapshot ls",
          "pool ls",
          "trash ls",
          "policy ls",
          "plan ls",
          "alerts ls",
          "audit ls" ->
          List.of("list");
      case "volume rm", "volume remove", "snapshot rm", "snapshot remove" -> List.of("delete");
      case "volume unmount", "snapshot unmount" -> List.of("umount");
      case "volume grow", "volume extend" -> List.of("resize", "--no-shrink");
      case "pool grow", "pool resize" -> List.of("extend");
      case "trash rm", "trash delete" -> List.of("purge");
      case "trash empty" -> List.of("purge", "--all");
      case "policy create" -> List.of("add");
      case "policy rm", "policy delete" -> List.of("remove");
      default -> List.of(word);
    };
  }

  /// Suggests commands for an unknown one.
  ///
  /// @param parent the preceding command, such as `lumeo lvm volume`
  static Optional<String> hint(String parent, String word) {
    if (parent.equals("lumeo grow")) {
      return Optional.of("'lumeo volume resize' grows a volume, 'lumeo pool extend' grows a pool");
    }

    if ((parent + " " + word).matches("lumeo (hosts|host (list|ls))")) {
      return Optional.of("'lumeo pool list' lists the pools of all systems");
    }
    return Optional.ofNullable(
        switch (parent.equals("lumeo") ? word : "") {
          case "copy", "cp", "send" ->
              "'lumeo snapshot copy' copies a snapshot elsewhere, 'lumeo policy add'"
                  + " schedules snapshots, 'lumeo backup create' backs a volume up";
          case "restore", "recover", "undo" ->
              "'lumeo snapshot restore' restores files or a volume from a snapshot, 'lumeo"
                  + " snapshot rollback' reverts a volume, 'lumeo trash restore' undoes a"
                  + " deletion";
          case "extend", "expand" ->
              "'lumeo volume resize' grows a volume, 'lumeo pool extend' grows a pool";
          case "move", "migrate" -> "'lumeo migration start' moves a volume to another pool";
          case "schedule", "cron" -> "'lumeo policy add' schedules snapshots";
          case "start", "init" -> "'lumeo up' creates a pool and serves it";
          case "stop", "down" -> "Ctrl-C or SIGTERM stops 'lumeo up'";
          case "check", "fsck", "health" ->
              "'lumeo doctor' checks a host, 'lumeo pool check' checks a pool's metadata,"
                  + " 'lumeo volume attach' gives a device for fsck";
          default -> null;
        });
  }
}
