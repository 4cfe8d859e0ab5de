package io.lumeo.cli.cluster;

import io.lumeo.cli.Console;
import io.lumeo.cli.Entry;
import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.storage.StorageSystems;
import io.lumeo.cluster.driver.ClusterAdministration;
import io.lumeo.http.Role;
import io.lumeo.s3.AccessKeyView;
import io.lumeo.s3.AccessKeys;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo access-key`: the keys with which programs use a cluster's files over S3.
@Command(name = "access-key", synopsisSubcommandLabel = "COMMAND")
public final class AccessKeyCommands {
  private static final List<Column<AccessKeyView>> COLUMNS =
      List.of(
          Column.text("NAME", AccessKeyView::name),
          Column.text("ID", AccessKeyView::id),
          Column.text("ROLE", key -> Records.word(key.role())),
          Column.text("FOR", key -> reach(key.prefixes())),
          Column.text("CREATED", AccessKeyView::createdAt),
          Column.text("EXPIRES", AccessKeyView::expiresAt),
          Column.text("SUSPENDED", key -> key.suspended() ? "yes" : "no"));

  private final StorageSystems systems;
  private final Console console;

  private AccessKeyCommands(StorageSystems systems, Console console) {
    this.systems = systems;
    this.console = console;
  }

  /// The entry of the group.
  public static Entry entry(StorageSystems systems, Console console) {
    return new Entry(
        "access-key",
        "Make and revoke the keys with which programs use a cluster over S3.",
        () -> new AccessKeyCommands(systems, console));
  }

  @Command(
      name = "create",
      description = "Makes a key, and prints it with its secret, once, as lines for a shell.")
  void create(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "NAME", description = "What it is for.") String name,
      @Option(
              names = "--role",
              paramLabel = "ROLE",
              defaultValue = "operator",
              description =
                  "viewer reads; operator (the default) also writes, deletes and makes buckets; administrator also deletes buckets and versions, and turns versioning on.")
          Role role,
      @Option(
              names = "--for",
              paramLabel = "BUCKET[/PREFIX]",
              description = "All that it may use; can be repeated (default: all buckets).")
          @Nullable List<String> only,
      @Option(
              names = "--valid-for",
              paramLabel = "TIME",
              description = "How long it can be used (default: until it is revoked).")
          @Nullable Duration validFor)
      throws StorageFailure, IOException {
    var limits = Objects.requireNonNullElse(only, List.<String>of());
    var cluster = ChosenCluster.of(options, systems, console);
    var issued =
        cluster.change(
            "key.create",
            "keys/" + name,
            "make the access key %s, as %s of %s"
                .formatted(name, Records.word(role), reach(limits)),
            () -> with(cluster, "make the key", keys -> keys.create(name, role, limits, validFor)));
    var printer = printer(options);
    printer.document(
        issued,
        () -> {
          printer.line("export AWS_ACCESS_KEY_ID=" + issued.key().id());
          printer.line("export AWS_SECRET_ACCESS_KEY=" + issued.secret());
        });
  }

  @Command(name = "list", description = "Lists the keys, without their secrets.")
  void list(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var cluster = ChosenCluster.of(options, systems, console);
    printer(options).list(with(cluster, "list the keys", AccessKeys::list), COLUMNS);
  }

  @Command(
      name = "confirm",
      description = {
        "Lets a key work again that a restore of the masters has suspended.",
        "Be sure that it was not revoked after the backup was taken."
      })
  void confirm(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "KEY", description = "Its name or id.") String name)
      throws StorageFailure, IOException {
    var cluster = ChosenCluster.of(options, systems, console);
    var key = with(cluster, "confirm the key", keys -> keys.named(name));
    cluster.change(
        "key.confirm",
        "keys/" + key.name(),
        "confirm the access key %s, %s".formatted(key.name(), key.id()),
        () ->
            with(
                cluster,
                "confirm the key",
                keys -> {
                  keys.confirm(key);
                  return key;
                }));
    printer(options).done("key '%s' confirmed".formatted(key.name()), key);
  }

  @Command(
      name = "revoke",
      description = "Ends a key on all gateways, with the URLs that it has signed, and asks first.")
  void revoke(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "KEY", description = "Its name or id.") String name,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    var cluster = ChosenCluster.of(options, systems, console);
    var key = with(cluster, "revoke the key", keys -> keys.named(name));
    console.requireConsent(yes, "whoever uses the key '%s' is locked out".formatted(key.name()));
    cluster.change(
        "key.delete",
        "keys/" + key.name(),
        "revoke the access key %s, %s".formatted(key.name(), key.id()),
        () ->
            with(
                cluster,
                "revoke the key",
                keys -> {
                  keys.revoke(key);
                  return key;
                }));
    printer(options).done("key '%s' revoked".formatted(key.name()), key);
  }

  private interface Work<T> {
    T with(AccessKeys keys) throws IOException;
  }

  private static <T> T with(ChosenCluster cluster, String what, Work<T> work)
      throws StorageFailure {
    try {
      return cluster
          .administration()
          .withFiles(what, files -> work.with(new AccessKeys(files, InstantSource.system())));
    } catch (IOException e) {
      throw ClusterAdministration.failure(what, e);
    }
  }

  private static String reach(List<String> prefixes) {
    return prefixes.isEmpty() ? "all buckets" : String.join(" ", prefixes);
  }

  private Printer printer(ClusterOptions options) {
    return options.output().to(console);
  }
}
