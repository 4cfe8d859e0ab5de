package io.lumeo.cli.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.service.cluster.ObjectStorageService;
import io.lumeo.service.cluster.ObjectStorageService.BucketUpdate;
import io.lumeo.service.cluster.ObjectStorageService.BucketView;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/// `lumeo bucket`: manages a cluster's S3 buckets.
@Command(name = "bucket", synopsisSubcommandLabel = "COMMAND")
public final class BucketCommands {
  private static final List<Column<BucketView>> COLUMNS =
      List.of(
          Column.text("NAME", BucketView::name),
          Column.text("VERSIONS", bucket -> bucket.keepsVersions() ? "yes" : "no"),
          Column.number("QUOTA", bucket -> size(bucket.quotaBytes())),
          Column.number("USED", bucket -> size(bucket.usedBytes())),
          Column.text(
              "PUBLIC",
              bucket ->
                  bucket.publicPrefixes().isEmpty()
                      ? null
                      : String.join(" ", bucket.publicPrefixes())));

  private final CliSession session;

  private BucketCommands(CliSession session) {
    this.session = session;
  }

  /// Returns the definition of this command group.
  public static SubcommandDefinition entry(CliSession session) {
    return new SubcommandDefinition(
        "bucket", "Manage a cluster's S3 buckets.", () -> new BucketCommands(session));
  }

  @Command(name = "create", description = "Create a bucket.")
  void create(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "BUCKET", description = "Bucket name.") String name)
      throws IOException {
    buckets(options).createBucket(name);
    session.printer(options).done("bucket '%s' created".formatted(name), new BucketName(name));
  }

  @Command(name = "list", description = "List buckets, with their quotas and public prefixes.")
  void list(@Mixin ClusterOptions options) throws IOException {
    session.printer(options).list(buckets(options).buckets(), COLUMNS);
  }

  @Command(
      name = "set",
      description = {"Set a bucket's quota or public prefixes.", "Omitted settings are unchanged."})
  void set(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "BUCKET", description = "Bucket name.") String name,
      @Option(
              names = "--quota",
              paramLabel = "SIZE",
              converter = QuotaConverter.class,
              description = "Limit for objects, old versions and unfinished uploads, or none.")
          @Nullable Long quotaBytes,
      @Option(
              names = "--public",
              paramLabel = "PREFIX",
              description =
                  "Let anyone download the objects with this prefix, or / for all; repeatable. Replaces the earlier prefixes.")
          @Nullable List<String> prefixes,
      @Option(names = "--private", description = "Remove all public prefixes.") boolean isPrivate)
      throws IOException {
    if (isPrivate && prefixes != null) {
      throw new StorageException.InvalidArgument("specify either --public or --private");
    }
    var update = new BucketUpdate(quotaBytes, isPrivate ? List.of() : prefixes);
    var bucket = buckets(options).updateBucket(name, update);
    var printer = session.printer(options);
    printer.document(bucket, () -> printer.table(List.of(bucket), COLUMNS));
  }

  @Command(name = "delete", description = "Delete an empty bucket and its settings.")
  void delete(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "BUCKET", description = "Bucket name.") String name)
      throws IOException {
    buckets(options).deleteBucket(name);
    session.printer(options).done("bucket '%s' deleted".formatted(name), new BucketName(name));
  }

  /// The structured output of `create` and `delete`.
  record BucketName(String name) {}

  /// Parses a positive size, or `none` as 0.
  static final class QuotaConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      if (text.equals("none")) {
        return 0L;
      }
      long bytes = ByteSize.parse(text).bytes();
      if (bytes <= 0) {
        throw new TypeConversionException("a quota must be positive, or 'none'");
      }
      return bytes;
    }
  }

  private static @Nullable String size(@Nullable Long bytes) {
    return bytes == null ? null : ByteSize.format(bytes);
  }

  private ObjectStorageService buckets(ClusterOptions options) throws IOException {
    return new ObjectStorageService(options.cluster(session, false));
  }
}
