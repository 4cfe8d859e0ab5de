package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Names the systemd units that attached volumes depend on.
public final class StorageUnits {
  /// The root helper.
  public static final String HELPER = "lumeo-helper.service";

  /// The packaged server.
  public static final String SERVER = "lumeo-server.service";

  private static final String PACKAGE_USER = "lumeo";

  private static final String GATEWAY = "lumeofs-gateway.service";

  /// The JVM options that `bin/lumeo` gives to a process that serves or stores volumes.
  private static final Pattern SERVER_ARGUMENT =
      Pattern.compile("/jvm/(server|gateway|master|datanode)\\.options");

  private static final Pattern UNIT_IN_CGROUP =
      Pattern.compile("(?m)(?<=\\.slice/)[^/\\s]+\\.(service|scope)(?=/|$)");

  private StorageUnits() {}

  /// The service of a pool's absolute directory, which is escaped as by `systemd-escape --path`.
  public static String ofPool(Path directory) {
    var instance = new StringBuilder();
    for (byte each : directory.toString().substring(1).getBytes(UTF_8)) {
      var character = String.valueOf((char) each);
      boolean isKept = character.matches(instance.isEmpty() ? "[\\w:]" : "[\\w:./]");
      instance.append(isKept ? character.replace('/', '-') : "\\x%02x".formatted(each));
    }
    return "lumeo-pool@%s.service".formatted(instance.isEmpty() ? "-" : instance);
  }

  /// The units that may start an attachment's server at boot. They need not exist.
  static List<String> serving(Attachment attachment) {
    return attachment.directory() == null
        ? List.of()
        : serving(Path.of(attachment.directory()), attachment.owner());
  }

  static List<String> serving(Path directory, @Nullable String owner) {
    if (GatewayDirectory.at(directory).isPresent()) {
      return List.of(GATEWAY);
    }
    return PACKAGE_USER.equals(owner)
        ? List.of(SERVER, ofPool(directory))
        : List.of(ofPool(directory));
  }

  /// The units that must run until an attachment is released. They include those of all running
  /// servers, such as a custom service or a login session.
  static SortedSet<String> neededBy(Attachment attachment) {
    var units = new TreeSet<>(serving(attachment));
    units.addAll(List.of(SERVER, GATEWAY, HELPER, "ceph.target", "network.target"));
    if (attachment.isRemote()) {
      units.add("network-online.target");
    }
    ProcessHandle.allProcesses()
        .filter(process -> SERVER_ARGUMENT.matcher(process.info().commandLine().orElse("")).find())
        .forEach(process -> unitOf(process).ifPresent(units::add));
    return units;
  }

  private static Optional<String> unitOf(ProcessHandle process) {
    try {
      return unitIn(Files.readString(Path.of("/proc/" + process.pid(), "cgroup")));
    } catch (IOException _) {
      return Optional.empty(); // it has exited
    }
  }

  /// The system's unit in the text of `/proc/PID/cgroup`. A user's own units are nested in it.
  static Optional<String> unitIn(String cgroups) {
    return UNIT_IN_CGROUP.matcher(cgroups).results().map(MatchResult::group).findFirst();
  }

  /// Quotes one word of a unit's setting.
  public static String quoted(String word) {
    return '"' + word.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
