package io.lumeo.cli.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.EditedText;
import io.lumeo.http.UserRole;
import io.lumeo.s3.auth.AccessKeyStore.KeyCredentials;
import io.lumeo.s3.auth.AccessKeyView;
import io.lumeo.service.cluster.AccessKeyService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo access-key`: manages a cluster's S3 access keys.
@Command(name = "access-key", synopsisSubcommandLabel = "COMMAND")
public final class AccessKeyCommands {
  private static final int MAX_SECRET_BYTES = 4096;
  private static final List<Column<AccessKeyView>> COLUMNS =
      List.of(
          Column.text("NAME", AccessKeyView::name),
          Column.text("ID", AccessKeyView::id),
          Column.text("ROLE", key -> JsonRecordMapper.enumName(key.role())),
          Column.text("FOR", key -> AccessKeyService.describePrefixes(key.prefixes())),
          Column.text("CREATED", AccessKeyView::createdAt),
          Column.text("EXPIRES", AccessKeyView::expiresAt),
          Column.text("SUSPENDED", key -> key.suspended() ? "yes" : "no"));

  private final CliSession session;

  private AccessKeyCommands(CliSession session) {
    this.session = session;
  }

  /// Returns the definition of this command group.
  public static SubcommandDefinition entry(CliSession session) {
    return new SubcommandDefinition(
        "access-key", "Manage a cluster's S3 access keys.", () -> new AccessKeyCommands(session));
  }

  @Command(
      name = "create",
      description = "Create a key and print its secret, which is shown only once.")
  void create(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "NAME", description = "Key name.") String name,
      @Option(
              names = "--role",
              paramLabel = "ROLE",
              defaultValue = "operator",
              description =
                  "Role of the key: 'viewer' can read; 'operator' (default) can also"
                      + " write, delete objects and create buckets; 'administrator' can also"
                      + " delete buckets and versions, enable versioning, and manage Object Lock"
                      + " and lifecycle rules.")
          UserRole role,
      @Option(
              names = "--for",
              paramLabel = "BUCKET[/PREFIX]",
              description =
                  "Restrict the key to this bucket or prefix; repeatable (default: all buckets).")
          @Nullable List<String> only,
      @Option(
              names = "--valid-for",
              paramLabel = "TIME",
              description = "Lifetime of the key (default: until revoked).")
          @Nullable Duration validFor,
      @Option(
              names = "--id",
              paramLabel = "ID",
              description = "Keep the ID that the key had on another server; needs --secret-file.")
          @Nullable String id,
      @Option(
              names = "--secret-file",
              paramLabel = "FILE",
              description = "File or pipe with the secret that belongs to --id.")
          @Nullable Path secretFile)
      throws IOException {
    var limits = Objects.requireNonNullElse(only, List.<String>of());
    var existing = readCredentials(id, secretFile);
    var issued =
        new AccessKeyService(options.cluster(session, false))
            .create(name, role, limits, validFor, existing);
    var printer = printer(options);
    if (existing != null) {
      printer.done("key '%s' created with the ID %s".formatted(name, id), issued.key());
      return;
    }
    printer.document(
        issued,
        () -> {
          printer.line("export AWS_ACCESS_KEY_ID=" + issued.key().id());
          printer.line("export AWS_SECRET_ACCESS_KEY=" + issued.secret());
        });
  }

  @Command(name = "list", description = "List keys, without their secrets.")
  void list(@Mixin ClusterOptions options) throws IOException {
    printer(options).list(new AccessKeyService(options.cluster(session, false)).list(), COLUMNS);
  }

  @Command(
      name = "confirm",
      description = {
        "Reactivate a key that was suspended by a restore of the cluster's metadata.",
        "First check that the key was not revoked after the backup was taken."
      })
  void confirm(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "KEY", description = "Key name or ID.") String name)
      throws IOException {
    var key = new AccessKeyService(options.cluster(session, false)).confirm(name);
    printer(options).done("key '%s' confirmed".formatted(key.name()), key);
  }

  @Command(name = "revoke", description = "Revoke a key and its presigned URLs on all gateways.")
  void revoke(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "KEY", description = "Key name or ID.") String name,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    var key = new AccessKeyService(options.cluster(session, yes)).revoke(name);
    printer(options).done("key '%s' revoked".formatted(key.name()), key);
  }

  private static @Nullable KeyCredentials readCredentials(@Nullable String id, @Nullable Path file)
      throws IOException {
    if (id == null && file == null) {
      return null;
    }
    if (id == null || file == null) {
      throw new StorageException.InvalidArgument("specify both --id and --secret-file, or neither");
    }
    try (var in = Files.newInputStream(file)) {
      var text = EditedText.decode(file, in.readNBytes(MAX_SECRET_BYTES));
      return new KeyCredentials(id, text.replaceFirst("\\r?\\n\\z", ""));
    } catch (IOException e) {
      throw StorageException.from("read " + file, e);
    }
  }

  private ResultPrinter printer(ClusterOptions options) {
    return session.printer(options);
  }
}
