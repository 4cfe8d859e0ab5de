package io.lumeo.storage.naming;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The permission to open a volume over NBD, which is stored as a tag of the volume.
///
/// @param key the SHA-256 of a client's public key, in hex; null for a user or group
/// @param expires the expiry of a client's latest certificate; null for a user or group
public record VolumeGrant(
    GranteeKind kind,
    String name,
    boolean readOnly,
    @Nullable String key,
    @Nullable Instant expires) {
  private static final Pattern LOCAL = Pattern.compile("lumeo\\.grant-(user|group)=(.+)");
  private static final Pattern CLIENT =
      Pattern.compile("lumeo\\.grant-client=([^:]+):(ro|rw):([0-9a-f]{64}):(\\d{1,12})");

  /// Who can be given a grant.
  public enum GranteeKind {
    /// A user of a machine that serves the volume.
    USER,
    /// A group of such a machine.
    GROUP,
    /// The holder of a TLS certificate.
    CLIENT;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// A grant to a user or group.
  public static VolumeGrant local(GranteeKind kind, String name) {
    return new VolumeGrant(kind, name, false, null, null);
  }

  /// The grants among the tags of a volume.
  public static List<VolumeGrant> in(Collection<String> tags) {
    return tags.stream().flatMap(tag -> parse(tag).stream()).toList();
  }

  /// The tag that stores this grant.
  public String tag() {
    var tag = "lumeo.grant-" + kind + "=" + name;
    return expires == null
        ? tag
        : "%s:%s:%s:%s".formatted(tag, readOnly ? "ro" : "rw", key, expires.getEpochSecond());
  }

  /// The identity that the NBD server compares with a connection's.
  public String principal() {
    return key == null ? kind + ":" + name : "key:" + key;
  }

  /// The kind and name: `client web1`.
  public String grantee() {
    return kind + " " + name;
  }

  static Optional<VolumeGrant> parse(String tag) {
    if (!tag.startsWith("lumeo.grant-")) {
      return Optional.empty();
    }
    var local = LOCAL.matcher(tag);
    if (local.matches()) {
      return Optional.of(
          local(GranteeKind.valueOf(local.group(1).toUpperCase(Locale.ROOT)), local.group(2)));
    }
    var client = CLIENT.matcher(tag);
    return client.matches()
        ? Optional.of(
            new VolumeGrant(
                GranteeKind.CLIENT,
                client.group(1),
                client.group(2).equals("ro"),
                client.group(3),
                Instant.ofEpochSecond(Long.parseLong(client.group(4)))))
        : Optional.empty();
  }
}
