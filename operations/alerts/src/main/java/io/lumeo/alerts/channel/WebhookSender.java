package io.lumeo.alerts.channel;

import io.lumeo.http.HttpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Posts to configured URLs, and classifies failures as temporary or permanent.
///
/// A name is resolved once, and the connection goes to an address that the [SsrfAddressFilter]
/// allows, which defeats DNS rebinding. Redirects and proxies would bypass the check. Thread-safe.
///
/// @param deadline for one request, from the name lookup to the status
/// @param tls null for the JVM's trust store
public record WebhookSender(
    SsrfAddressFilter rule,
    Duration deadline,
    @Nullable SSLContext tls,
    HttpClient.HostResolver resolver) {
  /// Creates a sender that uses the default resolver and trust store.
  public static WebhookSender withTimeout(Duration deadline, SsrfAddressFilter rule) {
    return new WebhookSender(rule, deadline, null, InetAddress::getAllByName);
  }

  /// Posts `body`. Exceptions name only host and port, since the rest of the URL is often a secret.
  ///
  /// @throws NotificationDeliveryException unless the answer is a 2xx
  void post(URI address, Map<String, String> headers, byte[] body)
      throws NotificationDeliveryException {
    if (address.getHost() == null
        || address.getPort() > 0xffff
        || !String.valueOf(address.getScheme()).matches("(?i)https?")
        || address.getRawUserInfo() != null) {
      throw NotificationDeliveryException.permanent(
          "the URL must be http://HOST/… or https://HOST/…, without credentials");
    }
    var client = new HttpClient(deadline, 0, tls, this::allowed);
    try {
      checkStatus(address.getRawAuthority(), client.send("POST", address, headers, body).status());
    } catch (IOException e) {
      throw failure(address, e);
    }
  }

  /// Sends a [DeadMansSwitchPing] to `address`.
  ///
  /// @throws NotificationDeliveryException unless the response has a 2xx status
  public void ping(URI address, DeadMansSwitchPing.Kind kind, String detail)
      throws NotificationDeliveryException {
    var whole = address.getRawPath() == null ? "" : address.getRawPath();
    var path = (whole.endsWith("/") ? whole.substring(0, whole.length() - 1) : whole) + kind.path();
    var query = address.getRawQuery() == null ? "" : "?" + address.getRawQuery();
    post(
        address.resolve(path.isEmpty() ? "/" + query : path + query),
        Map.of("Content-Type", "text/plain; charset=utf-8"),
        detail.getBytes(StandardCharsets.UTF_8));
  }

  private InetAddress[] allowed(String host) throws UnknownHostException {
    var found = resolver.addresses(host);
    var allowed = Arrays.stream(found).filter(rule::allows).toArray(InetAddress[]::new);
    if (allowed.length == 0) {
      throw found.length == 0
          ? new UnknownHostException(host)
          : new ForbiddenAddressException(found[0]);
    }
    return allowed;
  }

  private static void checkStatus(String endpoint, int status)
      throws NotificationDeliveryException {
    if (status >= 200 && status < 300) {
      return;
    }
    if (status >= 300 && status < 400) {
      throw NotificationDeliveryException.permanent(
          "%s returned HTTP %d: redirects are not followed; configure the target URL"
              .formatted(endpoint, status));
    }
    var message = "%s returned HTTP %d".formatted(endpoint, status);
    var isTemporary = status == 408 || status == 425 || status == 429 || status >= 500;
    throw isTemporary
        ? NotificationDeliveryException.temporary(message)
        : NotificationDeliveryException.permanent(
            message + "; check the address, the template and the key");
  }

  private NotificationDeliveryException failure(URI address, IOException cause) {
    var endpoint = address.getRawAuthority();
    return switch (cause) {
      case ForbiddenAddressException _ ->
          NotificationDeliveryException.permanent(
              ("%s resolves to the private or local address %s; if this is intended, allow"
                      + " private addresses for this channel")
                  .formatted(endpoint, cause.getMessage()));
      case UnknownHostException _ ->
          NotificationDeliveryException.temporary(
              "cannot resolve host %s".formatted(address.getHost()));
      case SocketTimeoutException _ ->
          NotificationDeliveryException.temporary(
              "%s did not respond within %d ms".formatted(endpoint, deadline.toMillis()));
      case SSLException _ ->
          NotificationDeliveryException.temporary(
              "TLS with %s failed: %s".formatted(endpoint, cause.getMessage()));
      default ->
          NotificationDeliveryException.temporary(
              "sending to %s failed: %s".formatted(endpoint, cause.getMessage()));
    };
  }

  private static final class ForbiddenAddressException extends UnknownHostException {
    private static final long serialVersionUID = 1;

    ForbiddenAddressException(InetAddress address) {
      super(address.getHostAddress());
    }
  }
}
