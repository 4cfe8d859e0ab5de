package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotificationBatch;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// A channel that posts to a webhook.
///
/// With a key, the header `Lumeo-Signature: t=SECONDS,v1=HEX` proves who sent it and when: HEX is
/// HMAC-SHA256, by the key, of the seconds since 1970, a dot, and the body. A receiver computes it
/// again, compares in constant time, and refuses seconds that are minutes away from its own.
///
/// @param secret the key that signs what is sent
/// @param token a bearer token
/// @param allowPrivate whether the address may be one of a private network
public record WebhookChannel(
    String name,
    SecretSource address,
    Optional<SecretSource> secret,
    Optional<SecretSource> token,
    WebhookFormat template,
    boolean allowPrivate,
    Duration timeout,
    int retries)
    implements NotificationChannel {

  @Override
  public Stream<SecretSource> secrets() {
    return Stream.of(Optional.of(address), secret, token).flatMap(Optional::stream);
  }

  @Override
  public void deliver(AlertNotificationBatch message, NotificationChannelContext context)
      throws NotificationDeliveryException {
    var url = context.address(name, address);
    var body = template.body(message, url);
    var headers = context.headers(name, token);
    headers.put("Idempotency-Key", message.id());
    if (secret.isPresent()) {
      var seconds = context.clock().instant().getEpochSecond();
      headers.put("Lumeo-Signature", signature(context.read(name, secret.get()), seconds, body));
    }
    WebhookSender.withTimeout(
            timeout, allowPrivate ? SsrfAddressFilter.ANY : SsrfAddressFilter.PUBLIC_ONLY)
        .post(template.address(url), headers, body);
  }

  private static String signature(Secret key, long seconds, byte[] body) {
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key.reveal().getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
      mac.update((seconds + ".").getBytes(StandardCharsets.US_ASCII));
      return "t=%d,v1=%s".formatted(seconds, HexFormat.of().formatHex(mac.doFinal(body)));
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every JDK has HmacSHA256", e);
    }
  }
}
