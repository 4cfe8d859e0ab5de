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

/// The keys of `channels:`.
public final class ChannelKeys {
  private static final Section<WebhookChannel> WEBHOOK =
      withRetries(
          section(WebhookChannel.class, "webhook", "webhook", "An HTTP POST")
              .optional("url", Scalars.SECRET_ADDRESS, "where to POST")
              .optional("urlFile", Scalars.SECRET_FILE, "a file with the address to POST to")
              .exactlyOneOf("url", "urlFile")
              .secret(
                  "secret",
                  Scalars.SECRET,
                  "what signs the messages",
                  "a file with what signs the messages")
              .secret("token", Scalars.SECRET, "a bearer token", "a file with a bearer token")
              .defaulting(
                  "template",
                  Scalars.oneOf(WebhookShape.class),
                  "generic",
                  "the form of the message")
              .defaulting(
                  "allowPrivate",
                  Scalars.TRUTH,
                  "false",
                  "whether the address may be one of this machine or a private network")
              .computed("address", values -> values.secret("url").orElseThrow()));

  private static final Section<SmtpChannel> SMTP =
      withRetries(
          section(SmtpChannel.class, "smtp", "smtp", "Mail")
              .required("server", Scalars.HOST_NAME, "the mail server")
              .optional(
                  "port",
                  Scalars.whole(1, 65_535),
                  "its port (default: 587 for starttls, 465 for tls, 25 for none)")
              .defaulting(
                  "security",
                  Scalars.oneOf(Security.class),
                  "starttls",
                  "how the connection is protected")
              .optional("user", Scalars.PROSE, "as whom to log in")
              .secret("password", Scalars.SECRET, "the password", "a file with the password")
              .required("from", Scalars.MAIL_ADDRESS, "the sender")
              .required("to", Listing.atLeastOne(Scalars.MAIL_ADDRESS), "the receivers")
              .computed("port", ChannelKeys::port)
              .checked(ChannelKeys::checkPassword));

  private static final Section<AlertmanagerChannel> ALERTMANAGER =
      withRetries(
          section(
                  AlertmanagerChannel.class,
                  "alertmanager",
                  "alertmanager",
                  "Prometheus Alertmanager")
              .required("url", Scalars.ADDRESS, "its address, without /api")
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
              "A command that is given the message as JSON")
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
            "what alerts and reports call it")
        .required("kind", Scalars.kind(kind), "what it is");
  }

  private static <T> Section<T> withRetries(Section<T> section) {
    return section
        .defaulting("timeout", Scalars.duration("1s", "5m"), "10s", "how long one attempt may take")
        .defaulting(
            "retries",
            Scalars.whole(0, 20),
            "11",
            "how often it is tried again, ever more rarely: 11 times in about three hours");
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
      values.mistake("security", "the password would be sent in clear; use starttls or tls");
    }
    if (hasPassword != values.has("user")) {
      values.mistake("needs both 'user' and 'passwordFile', or neither");
    }
  }
}
