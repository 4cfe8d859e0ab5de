package io.lumeo.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Rewrites commands that users commonly guess to the real ones. Help and completion show only the
/// latter.
final class CommandAliases {
  /// The aliases, as `TYPED = REPLACEMENT`. They apply in order, each to the result of the ones
  /// before it.
  ///
  /// - `a|b` matches either word. In the replacement, `.` keeps the typed word.
  /// - A row with a typed option applies only if that option is present, and replaces it.
  /// - Any other row adds the options of its replacement, unless they are present.
  /// - A replacement without command words keeps the typed ones.
  private static final String TABLE =
      """
      # Unix commands and their options. Sizes always have units, so -h is ignored.
      df|du -h|-sh                       =
      du|list|volumes                    = volume list
      df|pools                           = pool list
      status                             = pool list --check
      ls                                 = volume ls
      rm                                 = volume rm
      mv                                 = volume rename
      create                             = volume create
      show                               = volume show
      rename                             = volume rename
      resize                             = volume resize
      delete|remove|destroy              = volume delete
      mount                              = volume mount
      umount|unmount                     = volume umount
      attach                             = volume attach
      detach                             = volume detach
      snap                               = snapshot
      snapshots                          = snapshot list
      rollback                           = snapshot rollback
      diff                               = snapshot diff
      policies                           = policy list
      volume|snapshot|pool|trash|policy|plan|alerts|audit ls -l|-lh = --output=wide
      volume|snapshot|pool|trash|policy|plan|alerts|audit ls -la|-al|-lah|-alh = --all --output=wide
      volume|snapshot|pool|trash|policy|plan|alerts|audit ls = . list
      volume|snapshot|trash|policy rm -f = --yes
      volume|snapshot rm|remove|destroy  = . delete
      volume|snapshot unmount            = . umount
      volume grow|extend                 = volume resize --no-shrink
      pool grow|resize                   = pool extend
      trash rm|delete                    = trash purge
      trash empty                        = trash purge --all
      policy create                      = policy add
      policy rm|delete                   = policy remove
      backup snapshots                   = backup list
      backup check                       = backup verify

      # Systemd units that were installed by hand may still run these.
      serve                              = up --config
      agent                              = up --config --agent-only
      """;

  private CommandAliases() {}

  /// Applies the aliases to the arguments of `lumeo`. Those after `--` are left unchanged.
  static List<String> expand(List<String> typed) {
    int end = typed.contains("--") ? typed.indexOf("--") : typed.size();
    var arguments = new ArrayList<>(typed.subList(0, end));
    for (var row : TABLE.split("\n", -1)) {
      if (!row.isEmpty() && !row.startsWith("#")) {
        var sides = row.split("=", 2);
        apply(Spelling.parse(sides[0]), Spelling.parse(sides[1]), arguments);
      }
    }
    arguments.addAll(typed.subList(end, typed.size()));
    return arguments;
  }

  /// One side of a row: command words, followed by options.
  private record Spelling(List<String> command, List<String> options) {
    static Spelling parse(String text) {
      var all = text.isBlank() ? List.<String>of() : List.of(text.strip().split(" ", -1));
      var command = all.stream().takeWhile(word -> !word.startsWith("-")).toList();
      return new Spelling(command, all.subList(command.size(), all.size()));
    }
  }

  private static void apply(Spelling from, Spelling to, List<String> arguments) {
    int count = from.command().size();
    for (int i = 0; i < count; i++) {
      if (i == arguments.size() || !matches(from.command().get(i), arguments.get(i))) {
        return;
      }
    }
    if (from.options().isEmpty()) {
      var present = arguments.stream().map(argument -> argument.split("=", 2)[0]).toList();
      arguments.addAll(count, to.options().stream().filter(it -> !present.contains(it)).toList());
    } else if (!replaceOption(from.options(), to.options(), arguments)) {
      return;
    }
    if (!to.command().isEmpty()) {
      var command =
          to.command().stream().map(it -> it.equals(".") ? arguments.getFirst() : it).toList();
      arguments.subList(0, count).clear();
      arguments.addAll(0, command);
    }
  }

  /// Replaces an option, and returns whether it was present.
  private static boolean replaceOption(List<String> from, List<String> to, List<String> arguments) {
    for (int i = 0; i < arguments.size(); i++) {
      if (matches(from.getFirst(), arguments.get(i))) {
        arguments.remove(i);
        arguments.addAll(i, to);
        return true;
      }
    }
    return false;
  }

  private static boolean matches(String alternatives, String word) {
    return List.of(alternatives.split("\\|", -1)).contains(word);
  }

  /// Suggests commands for an unknown one.
  ///
  /// @param parent the preceding command, such as `lumeo lvm volume`
  static Optional<String> hint(String parent, String word) {
    if (parent.equals("lumeo auto-extend")) {
      return Optional.of(
          "'lumeo volume resize' grows a volume, 'lumeo pool extend' grows a pool, 'lumeo volume set --auto-extend' sets a rule");
    }

    if ((parent + " " + word).matches("lumeo (hosts|systems|system (list|ls))")) {
      return Optional.of("'lumeo pool list' lists the pools of all systems");
    }
    return Optional.ofNullable(
        switch ((parent + " " + word).substring("lumeo ".length())) {
          case "history", "pool history" -> "'lumeo audit list' shows who changed what";
          case "backup stats" -> "'lumeo backup repository list' shows the size of repositories";
          case "snapshot get", "snapshot set" ->
              "'lumeo volume %s' also takes a snapshot".formatted(word);
          case "pool trim" -> "'lumeo volume trim' returns a volume's unused space to its pool";
          case "copy", "cp", "send", "snapshot send" ->
              "'lumeo snapshot copy' copies a snapshot elsewhere, 'lumeo policy add'"
                  + " schedules snapshots, 'lumeo backup create' backs a volume up";
          case "restore", "recover", "undo" ->
              "'lumeo snapshot restore' restores files or a volume from a snapshot, 'lumeo"
                  + " snapshot rollback' reverts a volume, 'lumeo trash restore' undoes a"
                  + " deletion, 'lumeo backup restore' restores from a backup";
          case "extend", "expand", "grow" ->
              "'lumeo volume resize' grows a volume, 'lumeo pool extend' grows a pool";
          case "move", "migrate", "volume move" ->
              "'lumeo migration start' moves a volume to another pool";
          case "schedule", "cron" -> "'lumeo policy add' schedules snapshots";
          case "start", "init" -> "'lumeo up' creates a pool and serves it";
          case "stop", "down" -> "Ctrl-C or SIGTERM stops 'lumeo up'";
          case "scrub" -> "'lumeo pool scrub' finds damaged data, and repairs it from backups";
          case "check", "fsck", "health" ->
              "'lumeo doctor' checks a system, 'lumeo pool check' checks a pool's metadata,"
                  + " 'lumeo volume attach' gives a device for fsck";
          default -> null;
        });
  }
}
