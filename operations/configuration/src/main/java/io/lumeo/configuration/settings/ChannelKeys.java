package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.AlertmanagerChannel;
import io.lumeo.alerts.channel.Channel;
import io.lumeo.alerts.channel.CommandChannel;
import io.lumeo.alerts.channel.SmtpChannel;
import io.lumeo.alerts.channel.SmtpChannel.Security;
import io.lumeo.alerts.channel.WebhookChannel;
import io.lumeo.alerts.channel.WebhookShape;
import io.lumeo.configuration.syntax.Choice;
import io.lumeo.configuration.syntax.Listing;
import io.lumeo.configuration.syntax.Reading;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Shape;
import io.lumeo.configuration.syntax.Values;
import java.net.URI;
import java.util.LinkedHashMap;

/// The definition of the `channels:` configuration section.
public final class ChannelKeys {
  private static final Section<WebhookChannel> WEBHOOK =
      withRetries(
          section(WebhookChannel.class, "webhook", "webhook", "A webhook that receives HTTP POST requests")
              .optional("url", Scalars.SECRET_ADDRESS, "the webhook URL")
              .optional("urlFile", Scalars.SECRET_FILE, "a file containing the webhook URL")
              .exactlyOneOf("url", "urlFile")
              .secret(
                  "secret",
                  Scalars.SECRET,
                  "the message signing key",
                  "a file containing the message signing key")
              .secret("token", Scalars.SECRET, "a bearer token", "a file with a bearer token")
              .defaulting(
                  "template",
                  Scalars.oneOf(WebhookShape.class),
                  "generic",
                  "the payload format")
              .defaulting(
                  "allowPrivate",
                  Scalars.TRUTH,
                  "false",
                  "whether loopback and private network addresses are allowed")
              .computed("address", values -> values.secret("url").orElseThrow()));

  private static final Section<SmtpChannel> SMTP =
      withRetries(
          section(SmtpChannel.class, "smtp", "smtp", "Mail")
              .required("server", Scalars.HOST_NAME, "the mail server")
              .optional(
                  "port",
                  Scalars.whole(1, 65_535),
                  "the port (default: 587 for starttls, 465 for tls, 25 for none)")
              .defaulting(
                  "security",
                  Scalars.oneOf(Security.class),
                  "starttls",
                  "how the connection is protected")
              .optional("user", Scalars.PROSE, "the SMTP user name")
              .secret("password", Scalars.SECRET, "the password", "a file with the password")
              .required("from", Scalars.MAIL_ADDRESS, "the sender")
              .required("to", Listing.atLeastOne(Scalars.MAIL_ADDRESS), "the recipients")
              .computed("port", ChannelKeys::port)
              .checked(ChannelKeys::checkPassword));

  private static final Section<AlertmanagerChannel> ALERTMANAGER =
      withRetries(
          section(
                  AlertmanagerChannel.class,
                  "alertmanager",
                  "alertmanager",
                  "Prometheus Alertmanager")
              .required("url", Scalars.ADDRESS, "the base URL, without /api")
              .secret("token", Scalars.SECRET, "a bearer token", "a file with a bearer token")
              .computed("address", values -> values.get("url", URI.class))
              .checked(values ->
                  values
                      .find("name", String.class)
                      .ifPresent(values.reading().alertmanagers::add)));

  private static final Section<CommandChannel> COMMAND =
      section(
              CommandChannel.class,
              "commandChannel",
              "command",
              "A command that receives the message as JSON")
          .inline("hook", Hook.SECTION);

  public static final Shape<Channel> SHAPE = choice();

  private ChannelKeys() {}

  private static Choice<Channel> choice() {
    var sections = new LinkedHashMap<String, Section<? extends Channel>>();
    sections.put("webhook", WEBHOOK);
    sections.put("smtp", SMTP);
    sections.put("alertmanager", ALERTMANAGER);
    sections.put("command", COMMAND);
    return new Choice<>(sections);
  }

  private static <T extends Record> Section<T> section(
      Class<T> type, String name, String kind, String about) {
    return Section.of(type, name, about)
        .required(
            "name",
            Scalars.naming(Reading.Names.CHANNEL, Scalars.NAME),
            "the channel name, used by alerts and reports")
        .required("kind", Scalars.kind(kind), "the channel type");
  }

  private static <T> Section<T> withRetries(Section<T> section) {
    return section
        .defaulting("timeout", Scalars.duration("1s", "5m"), "10s", "the timeout of each attempt")
        .defaulting(
            "retries",
            Scalars.whole(0, 20),
            "11",
            "the number of retries, with backoff; 11 take about three hours");
  }

  private static int port(Values values) {
    var usual =
        switch (values.get("security", Security.class)) {
          case STARTTLS -> 587;
          case TLS -> 465;
          case NONE -> 25;
        };
    return values.find("port", Integer.class).orElse(usual);
  }

  private static void checkPassword(Values values) {
    boolean hasPassword = values.has("password") || values.has("passwordFile");
    if (hasPassword && values.is("security", Security.NONE)) {
      values.mistake("security", "the password would be sent unencrypted; use starttls or tls");
    }
    if (hasPassword != values.has("user")) {
      values.mistake("needs both 'user' and 'passwordFile', or neither");
    }
  }
}
