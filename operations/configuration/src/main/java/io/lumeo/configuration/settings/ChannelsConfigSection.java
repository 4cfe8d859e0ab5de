package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.AlertmanagerChannel;
import io.lumeo.alerts.channel.CommandChannel;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.SmtpChannel;
import io.lumeo.alerts.channel.SmtpChannel.Security;
import io.lumeo.alerts.channel.WebhookChannel;
import io.lumeo.alerts.channel.WebhookFormat;
import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigType;
import io.lumeo.configuration.syntax.ConfigTypes;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.configuration.syntax.TaggedUnionType;
import java.net.URI;
import java.util.LinkedHashMap;

/// The definition of the `channels:` configuration section.
public final class ChannelsConfigSection {
  private static final ConfigSection<WebhookChannel> WEBHOOK =
      withRetries(
          section(
                  WebhookChannel.class,
                  "webhook",
                  "webhook",
                  "A webhook that receives HTTP POST requests")
              .optional("url", ConfigTypes.SECRET_URL, "the webhook URL")
              .optional("urlFile", ConfigTypes.SECRET_FILE, "a file containing the webhook URL")
              .exactlyOneOf("url", "urlFile")
              .secret(
                  "secret",
                  ConfigTypes.SECRET,
                  "the message signing key",
                  "a file containing the message signing key")
              .secret("token", ConfigTypes.SECRET, "a bearer token", "a file with a bearer token")
              .withDefault(
                  "template",
                  ConfigTypes.oneOf(WebhookFormat.class),
                  "generic",
                  "the payload format")
              .withDefault(
                  "allowPrivate",
                  ConfigTypes.BOOLEAN,
                  "false",
                  "whether loopback and private network addresses are allowed")
              .computed("address", values -> values.secret("url").orElseThrow()));

  private static final ConfigSection<SmtpChannel> SMTP =
      withRetries(
          section(SmtpChannel.class, "smtp", "smtp", "Mail")
              .required("server", ConfigTypes.HOST_NAME, "the mail server")
              .optional(
                  "port",
                  ConfigTypes.integer(1, 65_535),
                  "the port (default: 587 for starttls, 465 for tls, 25 for none)")
              .withDefault(
                  "security",
                  ConfigTypes.oneOf(Security.class),
                  "starttls",
                  "how the connection is protected")
              .optional("user", ConfigTypes.TEXT, "the SMTP user name")
              .secret("password", ConfigTypes.SECRET, "the password", "a file with the password")
              .required("from", ConfigTypes.MAIL_ADDRESS, "the sender")
              .required("to", ConfigListType.atLeastOne(ConfigTypes.MAIL_ADDRESS), "the recipients")
              .computed("port", ChannelsConfigSection::port)
              .withCheck(ChannelsConfigSection::checkPassword));

  private static final ConfigSection<AlertmanagerChannel> ALERTMANAGER =
      withRetries(
          section(
                  AlertmanagerChannel.class,
                  "alertmanager",
                  "alertmanager",
                  "Prometheus Alertmanager")
              .required("url", ConfigTypes.URL, "the base URL, without /api")
              .secret("token", ConfigTypes.SECRET, "a bearer token", "a file with a bearer token")
              .computed("address", values -> values.get("url", URI.class))
              .withCheck(values ->
                  values
                      .find("name", String.class)
                      .ifPresent(values.context().alertmanagers::add)));

  private static final ConfigSection<CommandChannel> COMMAND =
      section(
              CommandChannel.class,
              "commandChannel",
              "command",
              "A command that receives the message as JSON")
          .inline("hook", CommandHook.SECTION);

  public static final ConfigType<NotificationChannel> SHAPE = choice();

  private ChannelsConfigSection() {}

  private static TaggedUnionType<NotificationChannel> choice() {
    var sections = new LinkedHashMap<String, ConfigSection<? extends NotificationChannel>>();
    sections.put("webhook", WEBHOOK);
    sections.put("smtp", SMTP);
    sections.put("alertmanager", ALERTMANAGER);
    sections.put("command", COMMAND);
    return new TaggedUnionType<>(sections);
  }

  private static <T extends Record> ConfigSection<T> section(
      Class<T> type, String name, String kind, String description) {
    return ConfigSection.of(type, name, description)
        .required(
            "name",
            ConfigTypes.declaration(ConfigParseContext.Namespace.CHANNEL, ConfigTypes.NAME),
            "the channel name, used by alerts and reports")
        .required("kind", ConfigTypes.kind(kind), "the channel type");
  }

  private static <T> ConfigSection<T> withRetries(ConfigSection<T> section) {
    return section
        .withDefault(
            "timeout", ConfigTypes.duration("1s", "5m"), "10s", "the timeout of each attempt")
        .withDefault(
            "retries",
            ConfigTypes.integer(0, 20),
            "11",
            "the number of retries, with backoff; 11 retries take about three hours");
  }

  private static int port(ConfigValues values) {
    var defaultPort =
        switch (values.get("security", Security.class)) {
          case STARTTLS -> 587;
          case TLS -> 465;
          case NONE -> 25;
        };
    return values.find("port", Integer.class).orElse(defaultPort);
  }

  private static void checkPassword(ConfigValues values) {
    boolean hasPassword = values.has("password") || values.has("passwordFile");
    if (hasPassword && values.is("security", Security.NONE)) {
      values.addError("security", "the password would be sent unencrypted; use starttls or tls");
    }
    if (hasPassword != values.has("user")) {
      values.addError("needs both 'user' and 'passwordFile', or neither");
    }
  }
}
