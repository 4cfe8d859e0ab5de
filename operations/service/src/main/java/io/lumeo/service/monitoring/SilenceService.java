package io.lumeo.service.monitoring;

import io.lumeo.alerts.AlertStore;
import io.lumeo.alerts.LabelMatcher;
import io.lumeo.alerts.Silence;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ServiceContext;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Lists, adds and ends silences. They are stored in the state database, so no agent needs to run.
/// Silences that an administrator has written in the configuration are listed, but not changed.
public record SilenceService(ServiceContext context) {

  private static final int MAX_MATCHERS = 20;

  private static final int MAX_MATCHER_LENGTH = 500;
  private static final Duration RETENTION = Duration.ofDays(90);

  /// A request to silence one alert, or all that match.
  ///
  /// @param alert an alert ID
  /// @param comment the reason
  public record SilenceRequest(
      @Nullable String alert, List<String> matchers, Instant until, String comment) {}

  /// A period in which matching alerts send no notifications.
  ///
  /// @param matchers in Alertmanager syntax: `host="db1"`
  /// @param isActive whether it applies now
  /// @param isConfigured whether it is defined in the configuration and must be removed there
  public record SilenceView(
      String id,
      List<String> matchers,
      Instant from,
      Instant until,
      String author,
      String comment,
      boolean isActive,
      boolean isConfigured) {}

  /// All silences, recently expired ones included.
  public List<SilenceView> list() throws IOException {
    var fixed = handwritten();
    return all().stream().map(one -> view(one, fixed.contains(one))).toList();
  }

  /// Silences the alerts of a scope from now on.
  public SilenceView add(SilenceScope scope, Duration length, String reason) throws IOException {
    var matchers = scope.matchers();
    scope.requireKnownHost(context.configuration());
    if (reason.isBlank()) {
      throw new StorageException.InvalidArgument("a silence requires --reason TEXT");
    }
    return store(matchers, context.now().truncatedTo(ChronoUnit.SECONDS).plus(length), reason);
  }

  /// Silences one alert, or those with matching labels, from now on.
  public SilenceView add(SilenceRequest wanted) throws IOException {
    if (wanted.comment().isBlank()) {
      throw new StorageException.InvalidArgument("a silence requires a 'comment'");
    }
    return store(matchers(wanted), wanted.until().truncatedTo(ChronoUnit.MILLIS), wanted.comment());
  }

  /// Ends the silence with an ID, and returns it.
  ///
  /// @throws IOException if it does not exist, is defined in the configuration or cannot be removed
  public List<SilenceView> end(String id, String reason) throws IOException {
    var chosen = all().stream().filter(one -> one.id().equals(id)).toList();
    if (chosen.isEmpty()) {
      throw notFound("silence '%s' does not exist".formatted(HumanFormat.sanitize(id)));
    }
    return remove(chosen, reason);
  }

  /// Ends the silences that a scope selects, and returns them.
  ///
  /// @throws IOException if there are none, or they cannot be removed
  public List<SilenceView> end(SilenceScope scope, String reason) throws IOException {
    var chosen = new ArrayList<Silence>();
    for (var silence : all()) {
      if (scope.selects(silence)) {
        chosen.add(silence);
      }
    }
    if (chosen.isEmpty()) {
      throw notFound("no silence has this scope");
    }
    return remove(chosen, reason);
  }

  private SilenceView store(List<LabelMatcher> matchers, Instant until, String reason)
      throws IOException {
    var now = context.now().truncatedTo(ChronoUnit.MILLIS);
    if (!until.isAfter(now)) {
      throw new StorageException.InvalidArgument(
          "invalid 'until' %s: expected a time in the future".formatted(until));
    }
    var silence =
        new Silence(
            UUID.randomUUID().toString(), matchers, now, until, context.callerName(), reason);
    context.changeState(
        "silence.create",
        targets(List.of(silence)),
        reason,
        database -> {
          var store = AlertStore.open(database);
          store.deleteSilencesBefore(now.minus(RETENTION));
          store.add(silence);
        });
    return view(silence, false);
  }

  private List<SilenceView> remove(List<Silence> chosen, String reason) throws IOException {
    var files = context.configurationStore("");
    synchronized (files.monitor()) {
      var fixed = handwritten();
      var ended = chosen.stream().filter(one -> !fixed.contains(one)).toList();
      if (ended.isEmpty()) {
        throw new StorageException.NotFound(
            "silence '%s' is defined in the configuration; remove it there"
                .formatted(chosen.getFirst().id()));
      }
      var inFile = SilenceFileV1.read(context);
      boolean migrates = !Collections.disjoint(inFile, ended);
      if (migrates) {
        var _ = files.editor(); // fails if removing the file would activate someone else's edits
      }
      context.changeState(
          "silence.delete",
          targets(ended),
          reason,
          database -> {
            var store = AlertStore.open(database);
            ended.forEach(one -> store.removeSilence(one.id()));
            if (migrates) {
              inFile.stream()
                  .filter(one -> !ended.contains(one))
                  .map(SilenceFileV1::convert)
                  .forEach(store::add);
            }
          });
      if (migrates && !context.dryRun()) {
        SilenceFileV1.delete(files);
      }
      return ended.stream().map(one -> view(one, false)).toList();
    }
  }

  private List<Silence> all() throws IOException {
    var configuration = context.configuration();
    var all = new ArrayList<>(configuration.alerts().silences());
    all.addAll(
        context.withState(
            configuration,
            "alerts",
            state -> state.map(AlertStore::view).map(AlertStore::silences).orElse(List.of())));
    return all;
  }

  private List<Silence> handwritten() throws IOException {
    var silences = new ArrayList<>(context.configuration().alerts().silences());
    silences.removeAll(SilenceFileV1.read(context));
    return silences;
  }

  private static List<String> targets(List<Silence> silences) {
    return silences.stream().map(one -> "silences/" + one.id()).toList();
  }

  private static StorageException notFound(String message) {
    return new StorageException.NotFound(
        message,
        RemedyAction.LIST_SILENCES.of().withInstruction("list the silences with '{command}'"));
  }

  private SilenceView view(Silence silence, boolean isConfigured) {
    var now = context.now();
    return new SilenceView(
        silence.id(),
        silence.matchers().stream().map(LabelMatcher::toString).toList(),
        silence.from(),
        silence.until(),
        silence.author(),
        silence.reason(),
        !now.isBefore(silence.from()) && now.isBefore(silence.until()),
        isConfigured);
  }

  private List<LabelMatcher> matchers(SilenceRequest wanted) throws IOException {
    if ((wanted.alert() == null) == wanted.matchers().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "specify either an 'alert' ID or 'matchers' such as host=\"db1\"");
    }
    if (wanted.alert() != null) {
      return matchers(wanted.alert());
    }
    if (wanted.matchers().size() > MAX_MATCHERS
        || wanted.matchers().stream().anyMatch(text -> text.length() > MAX_MATCHER_LENGTH)) {
      throw new StorageException.InvalidArgument(
          "a silence can have at most %d matchers of %d characters each; create several silences"
              .formatted(MAX_MATCHERS, MAX_MATCHER_LENGTH));
    }
    var matchers = new ArrayList<LabelMatcher>();
    for (var text : wanted.matchers()) {
      try {
        matchers.add(LabelMatcher.parse(text));
      } catch (IllegalArgumentException e) {
        throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
      }
    }
    return matchers;
  }

  private List<LabelMatcher> matchers(String id) throws IOException {
    var alert = new AlertService(context).find(id);
    var matchers = new ArrayList<LabelMatcher>();
    matchers.add(new LabelMatcher("alertname", true, false, alert.rule()));
    alert
        .labels()
        .forEach((name, value) -> matchers.add(new LabelMatcher(name, true, false, value)));
    if (!alert.object().isEmpty() && !alert.labels().containsKey("object")) {
      matchers.add(new LabelMatcher("object", true, false, alert.object()));
    }
    return matchers;
  }
}
