package io.lumeo.storage.naming;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The address of an RBD image in QEMU's syntax: `rbd:POOL/IMAGE[@SNAPSHOT][:OPTION=VALUE]...`. It
/// is not a URI; a backslash escapes the next character.
///
/// @param image `POOL/IMAGE` or `POOL/NAMESPACE/IMAGE`
/// @param snapshot null for the image itself
/// @param options Ceph options, such as `conf`, `id` and `keyring`
public record RbdAddress(
    String image, @Nullable String snapshot, SortedMap<String, String> options) {
  private static final String PART = "((?:[^\\\\:@]|\\\\.)++)";
  private static final Pattern NAME = Pattern.compile("rbd:" + PART + "(?:@" + PART + ")?");
  private static final Pattern OPTION = Pattern.compile("\\G:(\\w+)=" + PART);

  public RbdAddress {
    options = Collections.unmodifiableSortedMap(new TreeMap<>(options));
  }

  /// Parses an address; empty if it is not an RBD address.
  public static Optional<RbdAddress> parse(String address) {
    var name = NAME.matcher(address);
    if (!name.lookingAt()) {
      return Optional.empty();
    }
    var options = new TreeMap<String, String>();
    for (var option = OPTION.matcher(address.substring(name.end())); option.find(); ) {
      options.put(option.group(1), unescape(option.group(2)));
    }
    var snapshot = name.group(2) == null ? null : unescape(name.group(2));
    return Optional.of(new RbdAddress(unescape(name.group(1)), snapshot, options));
  }

  @Override
  public String toString() {
    var text = new StringBuilder("rbd:").append(escape(image));
    if (snapshot != null) {
      text.append('@').append(escape(snapshot));
    }
    for (var option : options.entrySet()) {
      text.append(':').append(option.getKey()).append('=').append(escape(option.getValue()));
    }
    return text.toString();
  }

  private static String escape(String text) {
    return text.replace("\\", "\\\\").replace(":", "\\:").replace("@", "\\@");
  }

  private static String unescape(String text) {
    return text.replaceAll("\\\\(.)", "$1");
  }
}
