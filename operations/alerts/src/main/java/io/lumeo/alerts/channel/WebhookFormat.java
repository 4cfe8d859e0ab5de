package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.common.json.Json;
import io.lumeo.problem.Severity;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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
  DISCORD,
  /// DingTalk's custom robots.
  DINGTALK,
  /// WeCom's group robots.
  WECOM,
  /// The custom bots of Feishu and Lark.
  FEISHU;

  private static final int SLACK_LIMIT = 30_000;
  private static final int DISCORD_LIMIT = 1_900;
  private static final int NTFY_LIMIT = 3_000;

  /// In characters of up to three bytes, for limits of 2,048 and 20,000 bytes.
  private static final int WECOM_LIMIT = 670;

  private static final int DINGTALK_AND_FEISHU_LIMIT = 5_000;

  /// The codes with which those three say that they are busy, or that a rate limit is reached.
  private static final Set<Long> TEMPORARY_CODES =
      Set.of(-1L, 130_101L, 410_100L, 45_009L, 45_033L, 11_232L);

  /// The format for an address. Those of these robots take nothing but their own.
  WebhookFormat forAddress(URI address) {
    var path = String.valueOf(address.getPath());
    if (this != GENERIC) {
      return this;
    } else if (path.equals("/robot/send")) {
      return DINGTALK;
    } else if (path.equals("/cgi-bin/webhook/send")) {
      return WECOM;
    }
    return path.startsWith("/open-apis/bot/v2/hook/") ? FEISHU : GENERIC;
  }

  /// @param key signs the request, if the receiver has a way of its own for that
  WebhookRequest request(
      AlertNotificationBatch message, URI address, Optional<Secret> key, Instant now) {
    return switch (this) {
      case GENERIC -> new WebhookRequest(address, AlertJson.payload(message));
      case NTFY -> new WebhookRequest(address.resolve("."), ntfy(message, address));
      case SLACK -> new WebhookRequest(address, slack(message));
      case DISCORD -> new WebhookRequest(address, discord(message));
      case DINGTALK ->
          new WebhookRequest(
              key.map(it -> signedForDingTalk(address, it, now)).orElse(address),
              robotText(message, DINGTALK_AND_FEISHU_LIMIT));
      case WECOM -> new WebhookRequest(address, robotText(message, WECOM_LIMIT));
      case FEISHU -> new WebhookRequest(address, feishu(message, key, now));
    };
  }

  /// Checks the body of a reply with status 200, in which robots report their refusals.
  void checkReply(WebhookSender.Reply reply) throws NotificationDeliveryException {
    if (Json.at(reply.json(), this == FEISHU ? "code" : "errcode") instanceof Long code
        && code != 0) {
      throw reply.refusal("refused the message", TEMPORARY_CODES.contains(code));
    }
  }

  private static Map<String, Object> robotText(AlertNotificationBatch message, int limit) {
    return Map.of("msgtype", "text", "text", Map.of("content", withoutMentions(message, limit)));
  }

  private static URI signedForDingTalk(URI address, Secret key, Instant now) {
    var signature = Hmac.sha256(key.reveal(), now.toEpochMilli() + "\n" + key.reveal());
    return URI.create(
        "%s%stimestamp=%d&sign=%s"
            .formatted(
                address,
                address.getRawQuery() == null ? "?" : "&",
                now.toEpochMilli(),
                URLEncoder.encode(
                    Base64.getEncoder().encodeToString(signature), StandardCharsets.UTF_8)));
  }

  private static Map<String, Object> feishu(
      AlertNotificationBatch message, Optional<Secret> key, Instant now) {
    var json = new LinkedHashMap<String, Object>();
    json.put("msg_type", "text");
    json.put("content", Map.of("text", withoutMentions(message, DINGTALK_AND_FEISHU_LIMIT)));
    if (key.isPresent()) {
      var signature = Hmac.sha256(now.getEpochSecond() + "\n" + key.get().reveal(), "");
      json.put("timestamp", Long.toString(now.getEpochSecond()));
      json.put("sign", Base64.getEncoder().encodeToString(signature));
    }
    return json;
  }

  /// WeCom and Feishu take mentions in angle brackets, and have no escape.
  private static String withoutMentions(AlertNotificationBatch message, int limit) {
    return truncate((message.subject() + "\n" + message.text()).replace('<', '‹'), limit);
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
