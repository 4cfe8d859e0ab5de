package io.lumeo.storage.property;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The clients that may use a share. Their names are safe in the configuration of either server.
///
/// @param clients empty if the volume is not shared
public record ShareAccess(List<Client> clients) {
  /// Not shared.
  public static final ShareAccess OFF = new ShareAccess(List.of());

  /// The name that stands for every user with an SMB password.
  public static final String ALL_USERS = "on";

  /// What fits in a tag beside the property's name.
  static final int MAX_LENGTH = 230;

  private static final Pattern ENTRY = Pattern.compile("(.+?)(:ro|:root)?");
  private static final Pattern USER = Pattern.compile("@?[A-Za-z0-9_][A-Za-z0-9_.-]*");
  private static final Pattern NETWORK =
      Pattern.compile(
          "((?:(?:0|[1-9][0-9]{0,2})\\.){3}(?:0|[1-9][0-9]{0,2})|[0-9a-fA-F]*:[0-9a-fA-F:]*)(?:/(0|[1-9][0-9]{0,2}))?");

  /// The protocol of a share.
  public enum Protocol {
    SMB,
    NFS
  }

  /// What a client may do, within the permissions of the files.
  public enum Mode {
    READ_WRITE(""),
    READ_ONLY(":ro"),
    /// As [#READ_WRITE], and the root of an NFS client is not mapped to `nobody`.
    ROOT(":root");

    private final String suffix;

    Mode(String suffix) {
      this.suffix = suffix;
    }
  }

  /// One entry of the list.
  ///
  /// @param name for SMB a user, `@GROUP` or [#ALL_USERS]; for NFS an address or a network
  public record Client(String name, Mode mode) {}

  public ShareAccess {
    clients = List.copyOf(clients);
  }

  /// Reads `off`, or entries that are separated by commas or, as in a tag, by `+`.
  ///
  /// @return empty if the text is malformed or names a client twice
  public static Optional<ShareAccess> parse(Protocol protocol, String text) {
    if (List.of("off", "false", "no").contains(text.toLowerCase(Locale.ROOT))) {
      return Optional.of(OFF);
    }
    var clients = new ArrayList<Client>();
    for (var entry : text.split("[,+]", -1)) {
      var client = parseClient(protocol, entry).orElse(null);
      if (client == null || clients.stream().anyMatch(it -> it.name.equals(client.name))) {
        return Optional.empty();
      }
      clients.add(client);
    }
    var access = new ShareAccess(clients);
    return Optional.of(access).filter(_ -> clients.size() == 1 || !access.admitsAllUsers());
  }

  public boolean isOn() {
    return !clients.isEmpty();
  }

  public boolean admitsAllUsers() {
    return clients.stream().anyMatch(client -> client.name.equals(ALL_USERS));
  }

  /// Formats it as [#parse] reads it.
  public String format() {
    return isOn()
        ? clients.stream().map(it -> it.name + it.mode.suffix).collect(Collectors.joining(","))
        : "off";
  }

  private static Optional<Client> parseClient(Protocol protocol, String entry) {
    var parts = ENTRY.matcher(entry);
    if (!parts.matches()) {
      return Optional.empty();
    }
    var suffix = parts.group(2);
    var mode =
        suffix == null
            ? Mode.READ_WRITE
            : suffix.equals(Mode.ROOT.suffix) ? Mode.ROOT : Mode.READ_ONLY;
    var name =
        switch (protocol) {
          case SMB -> parseUser(parts.group(1)).filter(_ -> mode != Mode.ROOT);
          case NFS -> parseNetwork(parts.group(1));
        };
    return name.map(it -> new Client(it, mode));
  }

  private static Optional<String> parseUser(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "on", "true", "yes" -> Optional.of(ALL_USERS);
      case "off", "false", "no" -> Optional.empty();
      default -> Optional.of(text).filter(USER.asMatchPredicate());
    };
  }

  /// Host names are rejected, because whoever answers for the DNS would choose the clients.
  private static Optional<String> parseNetwork(String text) {
    var parts = NETWORK.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    try {
      int bits = InetAddress.ofLiteral(parts.group(1)).getAddress().length * Byte.SIZE;
      return Optional.of(text.toLowerCase(Locale.ROOT))
          .filter(_ -> parts.group(2) == null || Integer.parseInt(parts.group(2)) <= bits);
    } catch (IllegalArgumentException notAnAddress) {
      return Optional.empty();
    }
  }
}
