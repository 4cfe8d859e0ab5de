package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.Peer;
import java.util.List;
import java.util.regex.Pattern;

/// Decides who is an administrator: whoever shows such a certificate, and whoever asks from an
/// address that the configuration trusts.
record Access(List<String> trustedAddresses) {
  /// A name in `Host` could be an attacker's, who has it resolve to this machine.
  private static final Pattern NO_FOREIGN_NAME =
      Pattern.compile("(localhost|[\\d.]+|\\[[\\p{XDigit}:.]+])(:\\d+)?");

  /// A browser lends its address and its certificate to any page. It names the page in `Origin`
  /// with all requests but plain reads. A page does not get their answers, but to ask for a profile
  /// of the heap pauses the node; `Sec-Fetch-Site` tells those from what the user has typed.
  boolean isAdministrator(Peer caller, RequestHead head) {
    if (head.headers().containsKey("origin")
        || !head.headers().getOrDefault("sec-fetch-site", "none").equals("none")) {
      return false;
    }
    return switch (caller.role()) {
      case ADMIN -> true;
      case MASTER, DATANODE, GATEWAY -> false;
      case ANONYMOUS ->
          trustedAddresses.contains(caller.id())
              && NO_FOREIGN_NAME.matcher(head.headers().getOrDefault("host", "")).matches();
    };
  }
}
