package io.lumeo.cluster.network;

import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import java.util.Optional;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/// The likely cause of a failure to reach a node.
enum ConnectFailureCause {
  ADDRESS,
  PORT,
  FIREWALL,
  CLOCK,
  CERTIFICATE;

  /// Classifies a connection failure, if possible.
  ///
  /// @param connected whether the TCP connection was established
  static Optional<ConnectFailureCause> of(Exception failure, boolean connected) {
    return Optional.ofNullable(
        switch (failure) {
          case UnknownHostException _, NoRouteToHostException _ -> ADDRESS;
          case ConnectException _ -> PORT;
          case SocketTimeoutException _ when !connected -> FIREWALL;
          case SSLHandshakeException _ when isNotYetValid(failure) -> CLOCK;
          case SSLException _
              when String.valueOf(failure.getMessage())
                  .toLowerCase(Locale.ROOT)
                  .contains("certificate") ->
              CERTIFICATE;
          default -> null;
        });
  }

  /// Appends troubleshooting advice to `reason`.
  String appendHint(String reason) {
    var hint =
        switch (this) {
          case ADDRESS -> "check the address: the node's 'address' must resolve to its machine";
          case PORT ->
              "check the port: the node must be running, with matching 'listen' and 'port'"
                  + " settings";
          case FIREWALL -> "check the firewall: packets are dropped, or the node's machine is off";
          case CLOCK -> "check the clock: certificates need the right date on both machines";
          case CERTIFICATE ->
              "check the certificate: both nodes need a valid certificate from this cluster; the log of a node says how to renew an expired one; otherwise rejoin with a new 'join_token'";
        };
    return reason + "; " + hint;
  }

  private static boolean isNotYetValid(Throwable failure) {
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateNotYetValidException) {
        return true;
      }
    }
    return false;
  }
}
