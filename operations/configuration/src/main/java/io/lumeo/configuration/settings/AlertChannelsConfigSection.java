package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.AlertmanagerChannel;
import io.lumeo.alerts.channel.ExecNotificationChannel;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.SmtpChannel;
import io.lumeo.alerts.channel.SmtpChannel.Security;
import io.lumeo.alerts.channel.WebhookChannel;
import io.lumeo.alerts.channel.WebhookFormat;
import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigTaggedUnionType;
import io.lumeo.configuration.syntax.ConfigValueType;
import io.lumeo.configuration.syntax.ConfigValues;
import java.net.URI;
import java.util.LinkedHashMap;

/// The definition of the `channels:` configuration section.
public final class AlertChannelsConfigSection {
  private static final ConfigSection<WebhookChannel> WEBHOOK =
      withRetries(
          section(
                  WebhookChannel.class,
                  "webhook",
                  "webhook",
                  "A webhook that receives HTTP POST requests")
              .optional("url", ConfigScalarTypes.SECRET_URL, "the webhook URL")
              .optional(
                  "urlFile", ConfigScalarTypes.SECRET_FILE, "a file containing the webhook URL")
              .exactlyOneOf("url", "urlFile")
              .secret(
                  "secret",
                  ConfigScalarTypes.SECRET,
                  "the message signing key",
                  "a file containing the message signing key")
              .secret(
                  "token", ConfigScalarTypes.SECRET, "a bearer token", "a file with a bearer token")
              .withDefault(
                  "template",
                  ConfigScalarTypes.oneOf(WebhookFormat.class),
                  "generic",
                  "the payload format")
              .withDefault(
                  "allowPrivate",
                  ConfigScalarTypes.BOOLEAN,
                  "false",
                  "whether loopback and private network addresses are allowed")
              .computed("address", values -> values.secret("url").orElseThrow()));

  private static final ConfigSection<SmtpChannel> SMTP =
      withRetries(
          section(SmtpChannel.class, "smtp", "smtp", "Mail")
              .required("server", ConfigScalarTypes.HOST_NAME, "the mail server")
              .optional(
                  "port",
                  ConfigScalarTypes.integer(1, 65_535),
                  "the port (default: 587 for starttls, 465 for tls, 25 for none)")
              .withDefault(
                  "security",
                  ConfigScalarTypes.oneOf(Security.class),
                  "starttls",
                  "how the connection is protected")
              .optional("user", ConfigScalarTypes.TEXT, "the SMTP user name")
              .secret(
                  "password", ConfigScalarTypes.SECRET, "the password", "a file with the password")
              .required("from", ConfigScalarTypes.MAIL_ADDRESS, "the sender")
              .required(
                  "to", ConfigListType.atLeastOne(ConfigScalarTypes.MAIL_ADDRESS), "the recipients")
              .computed("port", AlertChannelsConfigSection::port)
              .withCheck(AlertChannelsConfigSection::checkPassword));

  private static final ConfigSection<AlertmanagerChannel> ALERTMANAGER =
      withRetries(
          section(
                  AlertmanagerChannel.class,
                  "alertmanager",
                  "alertmanager",
                  "Prometheus Alertmanager")
              .required("url", ConfigScalarTypes.URL, "the base URL, without /api")
              .secret(
                  "token", ConfigScalarTypes.SECRET, "a bearer token", "a file with a bearer token")
              .computed("address", values -> values.get("url", URI.class))
              .withCheck(values ->
                  values
                      .find("name", String.class)
                      .ifPresent(values.context().alertmanagers::add)));

  private static final ConfigSection<ExecNotificationChannel> COMMAND =
      section(
              ExecNotificationChannel.class,
              "commandChannel",
              "command",
              "A command that receives the message as JSON")
          .inline("hook", CommandHook.SECTION);

  public static final ConfigValueType<NotificationChannel> SHAPE = choice();

  private AlertChannelsConfigSection() {}

  private static ConfigTaggedUnionType<NotificationChannel> choice() {
    var sections = new LinkedHashMap<String, ConfigSection<? extends NotificationChannel>>();
    sections.put("webhook", WEBHOOK);
    sections.put("smtp", SMTP);
    sections.put("alertmanager", ALERTMANAGER);
    sections.put("command", COMMAND);
    return new ConfigTaggedUnionType<>(sections);
  }

  private static <T extends Record> ConfigSection<T> section(
      Class<T> type, String name, String kind, String description) {
    return ConfigSection.of(type, name, description)
        .required(
            "name",
            ConfigScalarTypes.declaration(
                ConfigParseContext.Namespace.CHANNEL, ConfigScalarTypes.NAME),
            "the channel name, used by alerts and reports")
        .required("kind", ConfigScalarTypes.kind(kind), "the channel type");
  }

  private static <T> ConfigSection<T> withRetries(ConfigSection<T> section) {
    return section
        .withDefault(
            "timeout", ConfigScalarTypes.duration("1s", "5m"), "10s", "the timeout of each attempt")
        .withDefault(
            "retries",
            ConfigScalarTypes.integer(0, 20),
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
