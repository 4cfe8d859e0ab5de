package io.lumeo.alerts.channel;

import io.lumeo.common.ProxyVariables;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.text.HumanFormat;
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
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Posts to configured URLs, and classifies failures as temporary or permanent.
///
/// A name is resolved once, and the connection goes to an address that the [SsrfAddressFilter]
/// allows, which defeats DNS rebinding. Redirects would bypass the check. A proxy resolves the name
/// again, so its own rules are the last defense. Thread-safe.
///
/// @param deadline for one request, from the name lookup to the end of the reply
/// @param tls null for the system's trust store
public record WebhookSender(
    SsrfAddressFilter rule,
    Duration deadline,
    @Nullable SSLContext tls,
    HttpClient.HostResolver resolver,
    ProxyVariables proxies) {

  private static final int MAX_REPLY_BYTES = 4096;
  private static final int MAX_QUOTED_LENGTH = 200;

  /// The parts of a URL and of a header that may be keys.
  private static final Pattern POSSIBLE_SECRET = Pattern.compile("[\\w.~%+-]{8,}");

  /// Creates a sender that uses no proxy.
  public WebhookSender(
      SsrfAddressFilter rule,
      Duration deadline,
      @Nullable SSLContext tls,
      HttpClient.HostResolver resolver) {
    this(rule, deadline, tls, resolver, ProxyVariables.NONE);
  }

  /// Creates a sender that uses the system's resolver, trust store and proxies.
  public static WebhookSender withTimeout(Duration deadline, SsrfAddressFilter rule) {
    return new WebhookSender(
        rule, deadline, null, InetAddress::getAllByName, ProxyVariables.SYSTEM);
  }

  /// The start of a reply's body.
  ///
  /// @param quoted the same without the request's secrets
  record Reply(String endpoint, String text, String quoted) {

    /// Null unless it is JSON.
    @Nullable Object json() {
      try {
        return Json.readOutput(endpoint, text);
      } catch (InvalidJsonException _) {
        return null; // most receivers answer with plain text, or nothing
      }
    }

    NotificationDeliveryException refusal(String what, boolean isTemporary) {
      var message = "%s %s%s".formatted(endpoint, what, quoted.isEmpty() ? "" : ": " + quoted);
      return isTemporary
          ? NotificationDeliveryException.temporary(message)
          : NotificationDeliveryException.permanent(
              message + "; check the address, the template and the key");
    }
  }

  /// Posts `body`. Exceptions name only host and port, since the rest of the URL is often a secret.
  ///
  /// @throws NotificationDeliveryException unless the answer is a 2xx
  Reply post(URI address, Map<String, String> headers, byte[] body)
      throws NotificationDeliveryException {
    if (address.getHost() == null
        || address.getPort() > 0xffff
        || !String.valueOf(address.getScheme()).matches("(?i)https?")
        || address.getRawUserInfo() != null) {
      throw NotificationDeliveryException.permanent(
          "the URL must be http://HOST/… or https://HOST/…, without credentials");
    }
    try {
      var client = new HttpClient(deadline, MAX_REPLY_BYTES, tls, this::allowed, proxyFor(address));
      var response = client.sendAndTruncate("POST", address, headers, body);
      var text = new String(response.bytes(MAX_REPLY_BYTES), StandardCharsets.UTF_8);
      var sent =
          address.getRawPath() + "?" + address.getRawQuery() + " " + headers.get("Authorization");
      var reply = new Reply(address.getRawAuthority(), text, quote(text, sent));
      checkStatus(reply, response.status());
      return reply;
    } catch (IOException e) {
      throw failure(address, e);
    }
  }

  private ProxyVariables.@Nullable Proxy proxyFor(URI address) throws IOException {
    try {
      var proxy = proxies.proxyFor(address).orElse(null);
      if (proxy != null) {
        requireNotForbidden(address.getHost());
      }
      return proxy;
    } catch (IllegalArgumentException malformed) {
      throw new IOException(malformed.getMessage(), malformed);
    }
  }

  private void requireNotForbidden(String host) throws ForbiddenAddressException {
    try {
      var _ = allowed(host);
    } catch (ForbiddenAddressException e) {
      throw e;
    } catch (UnknownHostException _) {
      // Often only the proxy can resolve public names.
    }
  }

  private static String quote(String reply, String sent) {
    var quoted = reply.strip().replaceAll("\\s+", " ");
    for (var secret : POSSIBLE_SECRET.matcher(sent).results().toList()) {
      quoted = Secret.of(secret.group()).removeFrom(quoted);
    }
    return HumanFormat.escape(quoted.substring(0, Math.min(quoted.length(), MAX_QUOTED_LENGTH)));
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

  private static void checkStatus(Reply reply, int status) throws NotificationDeliveryException {
    if (status >= 200 && status < 300) {
      return;
    }
    if (status >= 300 && status < 400) {
      throw NotificationDeliveryException.permanent(
          "%s returned HTTP %d: redirects are not followed; configure the target URL"
              .formatted(reply.endpoint(), status));
    }
    throw reply.refusal(
        "returned HTTP " + status,
        status == 408 || status == 425 || status == 429 || status >= 500);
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
