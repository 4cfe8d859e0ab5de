package io.lumeo.alerts;

import io.lumeo.alerts.channel.AlertJson;
import io.lumeo.alerts.channel.Channel;
import io.lumeo.alerts.channel.ChannelContext;
import io.lumeo.alerts.channel.DeliveryFailure;
import io.lumeo.alerts.channel.ProgramRunner;
import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.alerts.metrics.Observation;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.Severity;
import io.lumeo.storage.health.HostShell;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Messages to be sent, and channels that take them.
public final class Samples {
  public static final Instant AT = Instant.parse("2026-03-01T12:00:00Z");

  public static final ChannelContext CONTEXT =
      context((_, _, _) -> new ProgramRunner.Ending(0, ""), () -> AT);

  private Samples() {}

  public static Message firing(String lv) {
    return message(notice(Notice.Kind.FIRING, lv));
  }

  public static Message resolved(String lv) {
    return message(notice(Notice.Kind.RESOLVED, lv));
  }

  public static Message message(Notice... notices) {
    return new Message("1772366400000-00ff", AT, List.of(notices));
  }

  public static Notice notice(Notice.Kind kind, String lv) {
    var labels = new TreeMap<>(Map.of("host", "db1", "vg", "vg0", "pool", "", "lv", lv));
    var alert = alert("SnapshotFull", labels, 0.95, AT.minusSeconds(90));
    var extension = RemedyAction.EXTEND_SNAPSHOT_STORE.of("vg0/" + lv, "2G");
    var rule = Rules.of(ProblemCode.SNAPSHOT_FULL);
    return new Notice(
        kind,
        alert,
        Severity.CRITICAL,
        AlertText.of(rule, alert.advised("", List.of(extension)), HostShell.LOCAL, AT),
        AT.minusSeconds(90),
        kind == Notice.Kind.RESOLVED ? AT : null);
  }

  /// An alert that has fired at its third step since a moment.
  static Alert alert(String rule, SortedMap<String, String> labels, double value, Instant since) {
    return Alert.unseen(rule, labels, since)
        .seen(Observation.of("", labels, value))
        .at(2, since, List.of(since));
  }

  public static SecretSource written(Object secret) {
    return new SecretSource.Written(Secret.of(secret.toString()));
  }

  /// Reads the secrets that are written out.
  public static ChannelContext context(ProgramRunner programs, InstantSource clock) {
    return new ChannelContext(source -> ((SecretSource.Written) source).secret(), programs, clock);
  }

  /// A channel that keeps what it is given, or refuses it.
  static final class Kept implements Channel {
    final List<Message> messages = new ArrayList<>();
    private final String name;
    private final boolean wantsWhatStands;
    int refusals;
    int retries = DEFAULT_RETRIES;
    boolean refusesForGood;

    Kept(String name) {
      this(name, false);
    }

    Kept(String name, boolean wantsWhatStands) {
      this.name = name;
      this.wantsWhatStands = wantsWhatStands;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public boolean wantsWhatStands() {
      return wantsWhatStands;
    }

    @Override
    public void deliver(Message message, ChannelContext context) throws DeliveryFailure {
      if (refusesForGood) {
        throw DeliveryFailure.lasting("never");
      }
      if (refusals > 0) {
        refusals--;
        throw DeliveryFailure.passing("not now");
      }
      messages.add(message);
    }

    @Override
    public int retries() {
      return retries;
    }

    List<String> subjects() {
      return messages.stream().map(Message::subject).toList();
    }
  }

  public static JsonNode json(String text) {
    return JsonMapper.shared().readTree(text);
  }

  /// The value after it was stored and read back.
  public static <T> T stored(T value, Class<T> type) {
    try {
      return AlertJson.stored(Json.writeString(value), type);
    } catch (InvalidJsonException e) {
      throw new UncheckedIOException(e);
    }
  }
}
