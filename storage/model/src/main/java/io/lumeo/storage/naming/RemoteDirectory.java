package io.lumeo.storage.naming;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/// A directory on another machine, as `scp` names it: `[USER@]HOST:/PATH`, or
/// `ssh://[USER@]HOST[:PORT]/PATH`.
///
/// @param destination as `ssh` takes it
/// @param directory absolute
public record RemoteDirectory(String destination, Path directory) {
  private static final String URL_SCHEME = "ssh://";
  private static final Pattern URL = Pattern.compile("(ssh://[^/-][^/]*)(/[^\\x00]+)");
  private static final Pattern SCP =
      Pattern.compile("((?:[^/:@-][^/:@]*@)?(?:\\[[^/\\]]+]|[^/:@-][^/:@]*)):(/(?!/)[^\\x00]*)");

  /// Parses the SYSTEM of an address; empty if it is of another form. As with `scp`, a local path
  /// that has a colon before its first slash must start with `./`.
  public static Optional<RemoteDirectory> parse(String system) {
    var parts = (system.startsWith(URL_SCHEME) ? URL : SCP).matcher(system);
    if (!parts.matches()) {
      return Optional.empty();
    }
    // Only in a URL does ssh accept brackets around an IPv6 address.
    var machine = parts.group(1);
    var destination =
        machine.endsWith("]") && !machine.startsWith(URL_SCHEME) ? URL_SCHEME + machine : machine;
    return Optional.of(new RemoteDirectory(destination, Path.of(parts.group(2)).normalize()));
  }

  /// The machine's name, without the user and the port.
  public String host() {
    return destination.replaceFirst("^(ssh://)?(.*@)?", "").replaceFirst(":\\d+$", "");
  }

  /// The form that [#parse] accepts.
  @Override
  public String toString() {
    return destination + (destination.startsWith(URL_SCHEME) ? "" : ":") + directory;
  }
}
