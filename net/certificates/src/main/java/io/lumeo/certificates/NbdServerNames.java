package io.lumeo.certificates;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The host names and addresses by which NBD clients reach this machine.
public final class NbdServerNames {
  private static final System.Logger LOG = System.getLogger(NbdServerNames.class.getName());
  private static final Pattern HOST =
      Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,252}|([0-9A-Fa-f]{0,4}:){2,7}[0-9A-Fa-f]{0,4}");

  private NbdServerNames() {}

  /// Checks names for a certificate.
  ///
  /// @throws StorageException.InvalidArgument if one is neither a host name nor an IP address
  public static void validate(List<String> names) throws StorageException {
    for (var name : names) {
      if (!HOST.matcher(name).matches()) {
        throw new StorageException.InvalidArgument(
            "invalid NBD server name '%s'; specify a host name or IP address without a port"
                .formatted(HumanFormat.sanitize(name)));
      }
    }
  }

  /// Returns `names`, followed by the host of a listen address unless that is a wildcard.
  public static List<String> including(InetSocketAddress listen, List<String> names) {
    return !listen.isUnresolved() && listen.getAddress().isAnyLocalAddress()
        ? List.copyOf(names)
        : Stream.concat(names.stream(), Stream.of(withoutScope(listen.getHostString()))).toList();
  }

  /// The `host:port` to give to clients: with the first name, else the listen address.
  public static String advertised(InetSocketAddress listen, List<String> names) {
    return advertised(
        names.isEmpty() ? listen.getHostString() : names.getFirst(), listen.getPort());
  }

  /// Formats `host:port`, with this machine's first address in place of a wildcard.
  public static String advertised(String host, int port) {
    var dialed =
        host.matches("[0.:]+") ? addresses().stream().findFirst().orElse("localhost") : host;
    return (dialed.contains(":") ? "[" + dialed + "]" : dialed) + ":" + port;
  }

  /// The current host name and addresses, without asking a name server.
  static List<String> current() throws IOException {
    var host = Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).getFirst();
    return Stream.concat(
            Stream.of(host, host.replaceFirst("\\..*", ""), "localhost"), addresses().stream())
        .filter(HOST.asMatchPredicate())
        .toList();
  }

  /// The fully qualified name, if there is one. May wait for a name server.
  static List<String> qualified() {
    try {
      return Stream.of(InetAddress.getLocalHost().getCanonicalHostName())
          .filter(HOST.asMatchPredicate())
          .toList();
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  /// Loopback comes last, and IPv4 before IPv6.
  private static List<String> addresses() {
    try {
      return NetworkInterface.networkInterfaces()
          .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
          .flatMap(NetworkInterface::inetAddresses)
          .filter(address -> address instanceof Inet4Address || !address.isLinkLocalAddress())
          .sorted(
              Comparator.comparing(InetAddress::isLoopbackAddress)
                  .thenComparingInt(address -> address.getAddress().length))
          .map(address -> withoutScope(address.getHostAddress()))
          .toList();
    } catch (SocketException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot list the addresses of this machine: {0}",
          e.getMessage());
      return List.of();
    }
  }

  private static String withoutScope(String address) {
    return address.replaceFirst("%.*", "");
  }
}
