package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.EditedText;
import io.lumeo.service.monitoring.ChannelService;
import io.lumeo.service.monitoring.ChannelService.ChannelView;
import io.lumeo.service.monitoring.ChannelSpec;
import io.lumeo.service.monitoring.ChannelSpec.ChannelKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo channel`: manages notification channels.
@Command(name = "channel", synopsisSubcommandLabel = "COMMAND")
record ChannelCommands(CliSession session) {
  private static final List<Column<ChannelView>> COLUMNS =
      List.of(
          Column.text("CHANNEL", ChannelView::name),
          Column.text("KIND", ChannelView::kind),
          Column.text("RECEIVES", ChannelView::receives));

  @Command(
      name = "add",
      description = {
        "Add a channel that receives alerts.",
        "A test message is sent first. The channel is written to conf.d/channels.yaml, and its secrets to the state directory."
      })
  int add(
      @Parameters(paramLabel = "NAME", description = "Channel name.") String name,
      @Option(names = "--replace", description = "Replace all settings of an existing channel.")
          boolean replace,
      @Mixin AddOptions options)
      throws IOException {
    var channels = new ChannelService(session.context(options));
    var spec = options.spec(name);
    var added =
        replace ? channels.replace(spec, options.reason) : channels.add(spec, options.reason);
    return session.finish(
        options,
        "add channel '%s'".formatted(name),
        "channel '%s' %s; it receives %s"
            .formatted(name, replace ? "changed" : "added", added.receives()),
        added);
  }

  @Command(name = "list", description = "List channels, and what is routed to them.")
  void list(@Mixin CliConfigurationOptions options) throws IOException {
    session.printer(options).list(new ChannelService(session.context(options)).list(), COLUMNS);
  }

  @Command(name = "remove", description = "Remove a channel.")
  int remove(
      @Mixin ConfigEditOptions options,
      @Parameters(paramLabel = "NAME", description = "Channel name.") String name)
      throws IOException {
    var removed = new ChannelService(session.context(options)).remove(name, options.reason);
    return session.finish(
        options,
        "remove channel '%s'".formatted(name),
        "channel '%s' removed".formatted(name),
        removed);
  }

  /// The options of `channel add`.
  static final class AddOptions extends ConfigEditOptions {
    @Option(names = "--webhook", paramLabel = "URL", description = "Post alerts to this URL.")
    @Nullable String webhook;

    @Option(
        names = "--template",
        paramLabel = "FORMAT",
        description =
            "Webhook format: generic (default), slack, discord, ntfy, dingtalk, wecom or feishu.")
    @Nullable String template;

    @Option(
        names = "--allow-private",
        description = "Allow a webhook on a loopback or private address.")
    @Nullable Boolean allowPrivate;

    @Option(
        names = "--alertmanager",
        paramLabel = "URL",
        description = "Send alerts to this Alertmanager.")
    @Nullable String alertmanager;

    @Option(
        names = "--token-file",
        paramLabel = "FILE",
        description = "Read a bearer token from this file.")
    @Nullable Path tokenFile;

    @Option(
        names = "--secret-file",
        paramLabel = "FILE",
        description = "Read the webhook's signing key from this file.")
    @Nullable Path secretFile;

    @Option(names = "--smtp", paramLabel = "SERVER", description = "Send mail through this server.")
    @Nullable String smtp;

    @Option(
        names = "--port",
        paramLabel = "PORT",
        description = "Mail server port (default: by --security).")
    @Nullable Integer port;

    @Option(
        names = "--security",
        paramLabel = "MODE",
        description = "Mail encryption: starttls (default), tls or none.")
    @Nullable String security;

    @Option(names = "--from", paramLabel = "ADDRESS", description = "Mail sender.")
    @Nullable String from;

    @Option(names = "--to", paramLabel = "ADDRESS", description = "Mail recipient; repeatable.")
    List<String> to = new ArrayList<>();

    @Option(names = "--user", paramLabel = "NAME", description = "SMTP user.")
    @Nullable String user;

    @Option(
        names = "--password-file",
        paramLabel = "FILE",
        description = "Read the SMTP password from this file.")
    @Nullable Path passwordFile;

    @Option(names = "--skip-test", description = "Do not send a test message.")
    boolean skipTest;

    ChannelSpec spec(String name) throws IOException {
      if (Stream.of(webhook, alertmanager, smtp).filter(Objects::nonNull).count() != 1) {
        throw new StorageException.InvalidArgument(
            "specify one of --webhook URL, --smtp SERVER and --alertmanager URL");
      }
      var kind =
          webhook != null
              ? ChannelKind.WEBHOOK
              : smtp != null ? ChannelKind.SMTP : ChannelKind.ALERTMANAGER;
      return new ChannelSpec(
          name,
          kind,
          webhook != null ? webhook : alertmanager,
          template,
          allowPrivate,
          firstLine(tokenFile),
          firstLine(secretFile),
          smtp,
          port,
          security,
          user,
          firstLine(passwordFile),
          from,
          to,
          skipTest);
    }

    private static @Nullable String firstLine(@Nullable Path file) throws IOException {
      return file == null ? null : EditedText.read(file).lines().findFirst().orElse("");
    }
  }
}
