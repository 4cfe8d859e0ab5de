package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotification;
import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The JSON of alerts. The payload that webhooks and commands receive is a documented format, so it
/// is written out here and does not follow the records. The stored form is the records themselves.
public final class AlertJson {
  private AlertJson() {}

  /// Reads an alert or a message that was stored with [Json#writeString].
  ///
  /// @throws InvalidJsonException if the text is malformed or does not match `type`
  public static <T> T parseStored(String json, Class<T> type) throws InvalidJsonException {
    return JsonRecordMapper.fromStoredTree(
        Json.read("the row", json.getBytes(StandardCharsets.UTF_8)), type);
  }

  static Map<String, Object> payload(AlertNotificationBatch message) {
    var json = new LinkedHashMap<String, Object>();
    json.put("apiVersion", "lumeo/v1");
    json.put("kind", "AlertNotificationBatch");
    json.put("id", message.id());
    json.put("at", message.at());
    json.put("subject", message.subject());
    json.put("alerts", message.notices().stream().map(AlertJson::payload).toList());
    return json;
  }

  private static Map<String, @Nullable Object> payload(AlertNotification notice) {
    var alert = notice.alert();
    var json = new LinkedHashMap<String, @Nullable Object>();
    json.put("fingerprint", alert.fingerprint());
    json.put("status", notice.isResolved() ? "resolved" : "firing");
    json.put("notice", notice.kind().name());
    json.put("severity", notice.severity());
    json.put("rule", alert.rule());
    json.put("code", alert.problem().code());
    json.put("labels", alert.labels());
    json.put("value", Double.isFinite(alert.value()) ? alert.value() : null);
    json.put("level", alert.level());
    json.put("begunAt", notice.begunAt());
    if (notice.endedAt() != null) {
      json.put("endedAt", notice.endedAt());
    }
    json.put("changedAt", alert.changedAt());
    json.put("title", notice.text().title());
    json.put("meaning", notice.text().meaning());
    json.put("next", notice.text().next());
    return json;
  }
}
