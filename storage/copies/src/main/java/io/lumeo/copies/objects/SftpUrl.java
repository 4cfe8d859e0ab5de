package io.lumeo.copies.objects;

import io.lumeo.block.StorageException.InvalidArgument;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A directory on an SFTP server, in restic's notation: `sftp:[USER@]HOST:PATH`, or
/// `sftp://[USER@]HOST[:PORT]/PATH`. A path is relative to the login directory unless it begins
/// with a slash, which in the second form is a second slash.
record SftpUrl(@Nullable String user, String host, @Nullable String port, String path) {
  private static final String LOGIN =
      "(?:(?<user>[\\w.][\\w.@+\\\\$-]*)@)?(?<host>\\w[\\w.-]*|\\[[0-9a-fA-F:.]+])";
  private static final Pattern SHORT = Pattern.compile("sftp:" + LOGIN + ":(?<path>\\P{Cc}+)");
  private static final Pattern LONG =
      Pattern.compile("sftp://" + LOGIN + "(?::(?<port>\\d{1,5}))?/(?<path>\\P{Cc}+)");

  /// Parses an address.
  ///
  /// @throws InvalidArgument if it is malformed; the message omits the text, which may contain a
  ///   password
  static SftpUrl parse(String text) throws InvalidArgument {
    boolean isUrl = text.startsWith("sftp://");
    var parts = (isUrl ? LONG : SHORT).matcher(text);
    if (!parts.matches() || parts.group("path").matches("~.*|[^/]*@.*:.*")) {
      throw malformed();
    }
    var path = parts.group("path");
    if (isUrl) {
      try {
        path = URI.create("sftp://host/" + path).getPath().substring(1);
      } catch (IllegalArgumentException _) {
        throw malformed();
      }
    }
    return new SftpUrl(
        parts.group("user"),
        parts.group("host").replaceAll("[\\[\\]]", ""),
        isUrl ? parts.group("port") : null,
        path.replaceFirst("(?<=.)/+$", ""));
  }

  /// The command that connects to the server. It never prompts, and notices a dead link.
  List<String> sshCommand() {
    var command = new ArrayList<>(List.of("ssh", "-T", "-x"));
    List.of(
            "BatchMode=yes",
            "ConnectTimeout=30",
            "ServerAliveInterval=15",
            "ServerAliveCountMax=4",
            "ClearAllForwardings=yes",
            "ForwardAgent=no",
            "RemoteCommand=none")
        .forEach(option -> command.addAll(List.of("-o", option)));
    if (port != null) {
      command.addAll(List.of("-p", port));
    }
    if (user != null) {
      command.addAll(List.of("-l", user));
    }
    command.addAll(List.of("-s", "--", host, "sftp"));
    return command;
  }

  private static InvalidArgument malformed() {
    return new InvalidArgument(
        "invalid SFTP address: expected sftp:USER@HOST:/PATH or sftp://USER@HOST:PORT//PATH, without a password or '~'; a relative PATH starts in the user's home");
  }
}
