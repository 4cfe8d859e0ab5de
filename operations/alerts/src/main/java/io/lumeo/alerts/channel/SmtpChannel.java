package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.alerts.AlertTemplates;
import jakarta.mail.Message.RecipientType;
import jakarta.mail.MessagingException;
import jakarta.mail.SendFailedException;
import jakarta.mail.Session;
import jakarta.mail.Transport;
import jakarta.mail.internet.AddressException;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeBodyPart;
import jakarta.mail.internet.MimeMessage;
import jakarta.mail.internet.MimeMultipart;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/// A channel that sends email by SMTP (RFC 5321), as plain text and HTML.
///
/// @param user empty to send without logging in
/// @param timeout for each step of the exchange, greater than 0
public record SmtpChannel(
    String name,
    String server,
    int port,
    Security security,
    Optional<String> user,
    Optional<SecretSource> password,
    String from,
    List<String> to,
    Duration timeout,
    int retries)
    implements NotificationChannel {

  /// How the connection is protected.
  public enum Security {
    /// Upgraded to TLS, or nothing is sent (RFC 3207).
    STARTTLS,
    /// Implicit TLS from the first byte (RFC 8314).
    TLS,
    /// No encryption; no password is sent.
    NONE
  }

  public SmtpChannel {
    if (user.isPresent() != password.isPresent()) {
      throw new IllegalArgumentException(
          "SMTP server %s needs both a user and a password, or neither".formatted(server));
    }
    if (user.isPresent() && security == Security.NONE) {
      throw new IllegalArgumentException(
          "the password for %s would be sent in the clear; use STARTTLS or TLS".formatted(server));
    }
    if (to.isEmpty()) {
      throw new IllegalArgumentException("channel %s has no recipients".formatted(name));
    }
  }

  @Override
  public Stream<SecretSource> secrets() {
    return password.stream();
  }

  @Override
  public void deliver(AlertNotificationBatch message, NotificationChannelContext context)
      throws NotificationDeliveryException {
    send(Email.of(message), context);
  }

  /// Sends a mail, such as a report.
  ///
  /// @throws NotificationDeliveryException if the server did not take it
  public void send(Email mail, NotificationChannelContext context)
      throws NotificationDeliveryException {
    send(mail, context, new Properties());
  }

  /// @param properties additional mail session properties, such as TLS trust settings
  void send(Email mail, NotificationChannelContext context, Properties properties)
      throws NotificationDeliveryException {
    var secret = password.isEmpty() ? Secret.of("") : context.read(name, password.get());
    try {
      var mimeMessage = mimeMessage(session(properties), mail, context.clock().instant());
      if (user.isPresent()) {
        Transport.send(mimeMessage, user.get(), secret.reveal());
      } else {
        Transport.send(mimeMessage);
      }
    } catch (MessagingException e) {
      var reason =
          secret.removeFrom(
              "mail through %s:%d failed: %s".formatted(server, port, e.getMessage()));
      throw e instanceof SendFailedException
          ? NotificationDeliveryException.permanent(reason + "; check the addresses")
          : NotificationDeliveryException.temporary(reason);
    }
  }

  private MimeMessage mimeMessage(Session session, Email mail, Instant now)
      throws MessagingException, NotificationDeliveryException {
    var sender = address(from);
    var mimeMessage = new StableIdMessage(session, mail.id(), sender.getAddress());
    mimeMessage.setFrom(sender);
    for (var receiver : to) {
      mimeMessage.addRecipient(RecipientType.TO, address(receiver));
    }
    mimeMessage.setSubject(mail.subject(), StandardCharsets.UTF_8.name());
    mimeMessage.setSentDate(Date.from(now));
    mimeMessage.setHeader(
        "Auto-Submitted", "auto-generated"); // RFC 3834: suppress automatic replies
    var text = new MimeBodyPart();
    text.setText(mail.text(), StandardCharsets.UTF_8.name());
    var html = new MimeBodyPart();
    html.setText(mail.html(), StandardCharsets.UTF_8.name(), "html");
    mimeMessage.setContent(new MimeMultipart("alternative", text, html));
    return mimeMessage;
  }

  private InternetAddress address(String text) throws NotificationDeliveryException {
    try {
      if (!AlertTemplates.oneLine(text).equals(text)) {
        throw new AddressException("it contains control characters");
      }
      return new InternetAddress(text, true);
    } catch (AddressException e) {
      throw NotificationChannelContext.unusable(
          name, "invalid email address '%s': %s".formatted(text, e.getMessage()));
    }
  }

  private Session session(Properties properties) {
    var millis = Long.toString(timeout.toMillis());
    var startsTls = Boolean.toString(security == Security.STARTTLS);
    properties.setProperty("mail.transport.protocol", "smtp");
    properties.setProperty("mail.smtp.host", server);
    properties.setProperty("mail.smtp.port", Integer.toString(port));
    properties.setProperty("mail.smtp.connectiontimeout", millis);
    properties.setProperty("mail.smtp.timeout", millis);
    properties.setProperty("mail.smtp.writetimeout", millis);
    properties.setProperty("mail.smtp.starttls.enable", startsTls);
    properties.setProperty("mail.smtp.starttls.required", startsTls);
    properties.setProperty("mail.smtp.ssl.enable", Boolean.toString(security == Security.TLS));
    properties.setProperty("mail.smtp.ssl.checkserveridentity", "true");
    properties.setProperty("mail.smtp.auth", Boolean.toString(user.isPresent()));
    return Session.getInstance(properties);
  }

  /// A MIME message whose `Message-ID` is the same for every delivery attempt.
  private static final class StableIdMessage extends MimeMessage {
    private final String id;

    StableIdMessage(Session session, String message, String sender) {
      super(session);
      this.id = "<%s@%s>".formatted(message.replaceAll("[^\\w.-]", "-"), domain(sender));
    }

    private static String domain(String sender) {
      return sender.substring(sender.lastIndexOf('@') + 1);
    }

    @Override
    protected void updateMessageID() throws MessagingException {
      setHeader("Message-ID", id);
    }
  }
}
