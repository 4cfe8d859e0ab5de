package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.common.json.Json;
import io.lumeo.problem.Severity;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The payload format of a webhook. Names are escaped: they can neither leave their JSON string nor
/// mention `@everyone`.
public enum WebhookFormat {
  /// Lumeo's own JSON format, with all fields; see the manual.
  GENERIC,
  /// [ntfy](https://docs.ntfy.sh/publish/#publish-as-json); the last part of the address is the
  /// topic.
  NTFY,
  /// Slack's incoming webhooks, and those of programs that understand them.
  SLACK,
  /// Discord's webhooks.
  DISCORD;

  private static final int SLACK_LIMIT = 30_000;
  private static final int DISCORD_LIMIT = 1_900;
  private static final int NTFY_LIMIT = 3_000;

  byte[] body(AlertNotificationBatch message, URI address) {
    return Json.write(
        switch (this) {
          case GENERIC -> AlertJson.payload(message);
          case NTFY -> ntfy(message, address);
          case SLACK -> slack(message);
          case DISCORD -> discord(message);
        });
  }

  /// Where to post: ntfy takes JSON at its root only.
  URI address(URI configured) {
    return this == NTFY ? configured.resolve(".") : configured;
  }

  private static Map<String, Object> ntfy(AlertNotificationBatch message, URI address) {
    var first = message.notices().getFirst();
    var path = address.getPath();
    var json = new LinkedHashMap<String, Object>();
    json.put("topic", path.substring(path.lastIndexOf('/') + 1));
    json.put("title", message.subject());
    json.put("message", truncate(message.text(), NTFY_LIMIT));
    json.put("priority", first.isResolved() ? 2 : priority(first.severity()));
    json.put("tags", List.of(first.isResolved() ? "white_check_mark" : tag(first.severity())));
    return json;
  }

  private static int priority(Severity severity) {
    return switch (severity) {
      case INFO -> 3;
      case WARNING -> 4;
      case CRITICAL -> 5;
    };
  }

  private static String tag(Severity severity) {
    return switch (severity) {
      case INFO -> "information_source";
      case WARNING -> "warning";
      case CRITICAL -> "rotating_light";
    };
  }

  /// Slack treats only `&`, `<` and `>` as control characters.
  private static Map<String, Object> slack(AlertNotificationBatch message) {
    var text = "*" + message.subject() + "*\n" + message.text();
    var escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    return Map.of("text", truncate(escaped, SLACK_LIMIT));
  }

  private static Map<String, Object> discord(AlertNotificationBatch message) {
    var json = new LinkedHashMap<String, Object>();
    json.put("content", truncate(message.subject() + "\n" + message.text(), DISCORD_LIMIT));
    json.put("allowed_mentions", Map.of("parse", List.of()));
    return json;
  }

  /// Truncates a text at a whole character and marks the cut.
  private static String truncate(String text, int limit) {
    if (text.length() <= limit) {
      return text;
    }
    var end = Character.isHighSurrogate(text.charAt(limit - 1)) ? limit - 1 : limit;
    return text.substring(0, end) + "…";
  }
}
