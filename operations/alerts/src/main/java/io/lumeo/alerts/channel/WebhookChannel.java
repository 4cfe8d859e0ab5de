package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.common.json.Json;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.Stream;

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
    var format = template.forAddress(url);
    var key =
        secret.isEmpty() ? Optional.<Secret>empty() : Optional.of(context.read(name, secret.get()));
    var now = context.clock().instant();
    var request = format.request(message, url, key, now);
    var body = Json.writeString(request.body());
    var headers = context.headers(name, token);
    headers.put("Idempotency-Key", message.id());
    key.ifPresent(it -> headers.put("Lumeo-Signature", signature(it, now.getEpochSecond(), body)));
    format.checkReply(
        WebhookSender.withTimeout(
                timeout, allowPrivate ? SsrfAddressFilter.ANY : SsrfAddressFilter.PUBLIC_ONLY)
            .post(request.address(), headers, body.getBytes(StandardCharsets.UTF_8)));
  }

  private static String signature(Secret key, long seconds, String body) {
    var mac = Hmac.sha256(key.reveal(), seconds + "." + body);
    return "t=%d,v1=%s".formatted(seconds, HexFormat.of().formatHex(mac));
  }
}
