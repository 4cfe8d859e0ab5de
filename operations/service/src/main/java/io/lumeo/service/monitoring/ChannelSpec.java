package io.lumeo.service.monitoring;

import io.lumeo.common.json.JsonRecordMapper;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A new notification channel. It holds secrets by value, and can name no program, file or
/// environment variable of the server. The fields are the keys of the configuration.
///
/// @param url of a webhook or an Alertmanager
/// @param token a bearer token
/// @param secret the key that signs the requests of a webhook
/// @param server the mail server
/// @param skipTest whether to add it without sending a test message
public record ChannelSpec(
    String name,
    ChannelKind kind,
    @Nullable String url,
    @Nullable String template,
    @Nullable Boolean allowPrivate,
    @Nullable String token,
    @Nullable String secret,
    @Nullable String server,
    @Nullable Integer port,
    @Nullable String security,
    @Nullable String user,
    @Nullable String password,
    @Nullable String from,
    List<String> to,
    @Nullable Boolean skipTest) {
  /// The kinds of channel that run no program.
  public enum ChannelKind {
    WEBHOOK,
    SMTP,
    ALERTMANAGER
  }

  /// The configuration keys that have a value.
  Map<String, Object> keys() {
    var keys = new LinkedHashMap<String, Object>();
    JsonRecordMapper.fields(this)
        .forEach((key, value) -> {
          if (value != null && !value.equals(List.of()) && !key.equals("skipTest")) {
            keys.put(key, value);
          }
        });
    return keys;
  }

  /// The keys whose values must not be written to the configuration.
  List<String> secretKeys() {
    return kind == ChannelKind.WEBHOOK
        ? List.of("url", "token", "secret", "password")
        : List.of("token", "secret", "password");
  }

  /// Formats the channel without its secrets.
  @Override
  public String toString() {
    return "channel " + name;
  }
}
