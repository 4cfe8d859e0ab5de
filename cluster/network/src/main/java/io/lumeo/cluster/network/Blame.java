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

/// What is at fault when a node cannot be reached.
enum Blame {
  ADDRESS,
  PORT,
  FIREWALL,
  CLOCK,
  CERTIFICATE;

  /// What a failure to connect points to, if to anything.
  ///
  /// @param connected whether TCP had been established
  static Optional<Blame> of(Exception failure, boolean connected) {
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

  /// `why`, and what to look at.
  String after(String why) {
    var hint =
        switch (this) {
          case ADDRESS -> "check the address: its 'address' must lead to its machine";
          case PORT -> "check the port: it must run, and listen there by its 'listen' and 'port'";
          case FIREWALL -> "check the firewall: packets are dropped, or its machine is off";
          case CLOCK -> "check the clock: certificates need the right date on both machines";
          case CERTIFICATE ->
              "check the certificate: both need a valid one of this cluster, which a new 'join_token' gives";
        };
    return why + "; " + hint;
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
