package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.ConfigurationSource;
import io.lumeo.configuration.Mistake;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.ReadResult;
import io.lumeo.configuration.SourceText;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.problem.RemedyAction;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.Workers;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// The REST routes for the configuration and its history.
///
/// The text may hold secret URLs, so only administrators see it; everybody sees diffs, with secrets
/// masked.
final class ConfigurationResources implements ResourceGroup {
  private static final String CONFIGURATION = "/api/v1/configuration";
  private static final String VERSIONS = CONFIGURATION + "/versions";
  private static final String VERSION = VERSIONS + "/{version}";
  private static final int PATIENCE_SECONDS = 60;

  private final ManagedSystems managed;

  ConfigurationResources(ManagedSystems managed) {
    this.managed = managed;
  }

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of("GET", CONFIGURATION, "what operations are told", _ -> configuration())
            .needs(Role.ADMINISTRATOR)
            .giving(Shape.one(ConfigurationView.class)),
        Route.of("PUT", CONFIGURATION, "tells them something else", this::replace)
            .needs(Role.ADMINISTRATOR)
            .taking(Shape.one(ConfigurationRequest.class))
            .giving(Shape.one(ConfigurationView.class)),
        Route.of("POST", CONFIGURATION + "/check", "what would be wrong with a text", this::check)
            .harmless()
            .taking(Shape.one(CheckRequest.class))
            .giving(Shape.many(Mistake.class)),
        Route.of("GET", VERSIONS, "what they were told, the latest first", _ -> versions())
            .giving(Shape.many(VersionView.class)),
        Route.of("GET", VERSION, "one version, with its text", this::version)
            .needs(Role.ADMINISTRATOR)
            .giving(Shape.one(ConfigurationView.class)),
        Route.of("GET", VERSION + "/diff", "what a version changed, as 'diff -u' does", this::diff)
            .asking("from", "integer")
            .giving(Shape.one(DiffView.class)),
        Route.of("POST", VERSION + "/rollback", "puts a version in force again", this::rollBack)
            .needs(Role.ADMINISTRATOR)
            .giving(Shape.one(ConfigurationView.class)));
  }

  /// The main file, and what is wrong with it.
  ///
  /// @param version the number of the one in force
  /// @param mistakes that keep the files from being put in force as they are now
  public record ConfigurationView(String text, int version, List<Mistake> mistakes) {}

  /// Another text for the main file.
  ///
  /// @param comment why, for the history
  public record ConfigurationRequest(String text, @Nullable String comment) {}

  /// A text to be looked through.
  public record CheckRequest(String text) {}

  /// A configuration that was in force.
  public record VersionView(int number, String author, Instant at, String comment) {
    static VersionView of(Version version) {
      return new VersionView(version.number(), version.author(), version.time(), version.reason());
    }
  }

  /// What changed, secrets masked.
  public record DiffView(int from, int to, String diff) {}

  private ConfigurationHistory history() {
    return ConfigurationHistory.view(managed.state().database());
  }

  private int latest() {
    return history().versions().stream().findFirst().map(Version::number).orElse(0);
  }

  private Answer configuration() throws IOException {
    return view(managed.files().read(), latest());
  }

  private static Answer view(List<SourceText> sources, int version) {
    return Answer.ok(new ConfigurationView(sources.getFirst().text(), version, mistakes(sources)));
  }

  private static List<Mistake> mistakes(List<SourceText> sources) {
    // A request is interrupted at its deadline.
    return switch (new ConfigurationReader().read(sources, Thread.currentThread()::isInterrupted)) {
      case ReadResult.Valid _ -> List.of();
      case ReadResult.Refused(var mistakes) -> mistakes;
    };
  }

  /// The files with another main one.
  private List<SourceText> with(String text) throws IOException {
    var sources = new ArrayList<>(managed.files().read());
    sources.set(0, new SourceText(sources.getFirst().file(), text));
    return sources;
  }

  private Answer check(Call call) throws IOException {
    return Answer.ok(mistakes(with(call.body(CheckRequest.class).text())));
  }

  /// An `If-Match` header was checked before, as for every change.
  private synchronized Answer replace(Call call) throws IOException {
    var wanted = call.body(ConfigurationRequest.class);
    return apply(
        call, with(wanted.text()), Optional.ofNullable(wanted.comment()).orElse("changed"));
  }

  /// Makes other files of those in force.
  @FunctionalInterface
  interface Edit {
    Edited of(PolicyEditor editor) throws StorageFailure, IOException;
  }

  /// @param verb for the history: `add`
  record Edited(String verb, String policy, List<SourceText> sources) {}

  /// Activates an edit of the policies.
  ///
  /// @return the id of the policy
  synchronized String edit(Call call, Edit edit) throws StorageFailure, IOException {
    var edited = edit.of(editor());
    apply(call, edited.sources(), "%s policy '%s'".formatted(edited.verb(), edited.policy()));
    return edited.policy();
  }

  /// Operators may edit policies, so that must not activate other edits that an administrator left
  /// in the files.
  synchronized PolicyEditor editor() throws IOException {
    var sources = managed.files().read();
    if (!history().sources(latest()).equals(Optional.of(sources))) {
      throw new StorageException.Busy(
          "the configuration's files have changes that are not in force",
          RemedyAction.APPLY_CONFIG.of().withInstruction("'{command}' first"));
    }
    return new PolicyEditor(sources, managed.configuration());
  }

  /// Puts other files in force. Nothing is written if they are not right.
  private Answer apply(Call call, List<SourceText> sources, String comment) throws IOException {
    if (new ConfigurationReader().read(sources) instanceof ReadResult.Refused(var mistakes)) {
      throw refused(mistakes);
    }
    var before = managed.files().read();
    managed.files().replace(sources);
    var change = reload(ManagedSystems.actor(call.caller()), comment);
    return switch (change) {
      case ConfigurationSource.Change.Applied(var version, _) -> view(sources, version.number());
      case ConfigurationSource.Change.Refused(var mistakes) -> {
        managed.files().replace(before);
        throw refused(mistakes);
      }
    };
  }

  private static StorageException refused(List<Mistake> mistakes) {
    return new StorageException.InvalidArgument(
        mistakes.size() == 1
            ? "the configuration is refused: %s".formatted(mistakes.getFirst())
            : "the configuration is refused for %d mistakes; the first is %s"
                .formatted(mistakes.size(), mistakes.getFirst()));
  }

  private ConfigurationSource.Change reload(String author, String comment) throws IOException {
    try {
      return managed.agent().reload(author, comment).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      throw Workers.stopping();
    } catch (ExecutionException e) {
      throw new StorageException.Failed(
          "the files are written and not in force: " + e.getMessage());
    } catch (TimeoutException _) {
      throw new StorageException.Failed(
          "the files are written and will be in force when what is under way has ended; see the versions");
    }
  }

  // --- the past

  private Answer versions() {
    return Answer.ok(history().versions().stream().map(VersionView::of).toList());
  }

  private static int number(Call call) throws StorageException {
    var text = call.segment("version");
    if (!text.matches("\\d{1,9}")) {
      throw new StorageException.NotFound("there is no version '%s'".formatted(text));
    }
    return Integer.parseInt(text);
  }

  private List<SourceText> sources(int number) throws StorageException {
    return history()
        .sources(number)
        .orElseThrow(() -> new StorageException.NotFound("there is no version " + number));
  }

  private Answer version(Call call) throws IOException {
    var number = number(call);
    return view(sources(number), number);
  }

  /// Since the version before, if no other is named.
  private Answer diff(Call call) throws IOException {
    var to = number(call);
    var from = call.query("from").orElse(Integer.toString(Math.max(1, to - 1)));
    if (!from.matches("\\d{1,9}")) {
      throw new StorageException.InvalidArgument("'%s' is no version".formatted(from));
    }
    var first = Integer.parseInt(from);
    var diff = history().diff(first, to);
    if (diff.isEmpty()) {
      throw new StorageException.NotFound("there is no version %d or none %d".formatted(first, to));
    }
    return Answer.ok(new DiffView(first, to, diff.get()));
  }

  private synchronized Answer rollBack(Call call) throws IOException {
    var number = number(call);
    return apply(call, sources(number), "back to version " + number);
  }
}
