package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.alerts.AlertTemplates;
import io.lumeo.common.TrustedAuthorities;
import jakarta.mail.Address;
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
import java.io.IOException;
import java.io.UnsupportedEncodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

  private static final Pattern REFUSAL = Pattern.compile("^[45]\\d\\d\\b");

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
      var recipients =
          Stream.of(mimeMessage.getAllRecipients())
              .filter(it -> !context.partial().hasReached(name, mail.id(), it.toString()))
              .toArray(Address[]::new);
      if (user.isPresent()) {
        Transport.send(mimeMessage, recipients, user.get(), secret.reveal());
      } else {
        Transport.send(mimeMessage, recipients);
      }
    } catch (SendFailedException e) {
      throw refusal(e, mail, context, secret);
    } catch (MessagingException | IOException e) {
      throw NotificationDeliveryException.temporary(secret.removeFrom(failed(e.getMessage())));
    }
  }

  /// It is temporary unless each of the server's replies is a 5xx (RFC 5321, section 4.2.1).
  private NotificationDeliveryException refusal(
      SendFailedException failure, Email mail, NotificationChannelContext context, Secret secret) {
    var reached = Objects.requireNonNullElse(failure.getValidSentAddresses(), new Address[0]);
    Stream.of(reached).forEach(it -> context.partial().add(name, mail.id(), it.toString()));
    var replies =
        Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
            .map(cause -> String.valueOf(cause.getMessage()).strip())
            .filter(REFUSAL.asPredicate())
            .distinct()
            .toList();
    var missed =
        Stream.of(failure.getValidUnsentAddresses(), failure.getInvalidAddresses())
            .filter(Objects::nonNull)
            .flatMap(Stream::of)
            .map(Address::toString)
            .collect(Collectors.joining(", "));
    var reason =
        secret.removeFrom(
            failed(replies.isEmpty() ? failure.getMessage() : String.join("; ", replies))
                + (missed.isEmpty() ? "" : "; it has not reached " + missed));
    return !replies.isEmpty() && replies.stream().allMatch(reply -> reply.startsWith("5"))
        ? NotificationDeliveryException.permanent(reason + "; check the addresses")
        : NotificationDeliveryException.temporary(reason);
  }

  private String failed(@Nullable String reason) {
    return "mail through %s:%d failed: %s".formatted(server, port, reason);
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
      var parsed = new InternetAddress(text, true);
      parsed.setPersonal(parsed.getPersonal(), StandardCharsets.UTF_8.name());
      return parsed;
    } catch (AddressException | UnsupportedEncodingException e) {
      throw NotificationChannelContext.unusable(
          name, "invalid email address '%s': %s".formatted(text, e.getMessage()));
    }
  }

  private Session session(Properties properties) throws IOException {
    if (security != Security.NONE && !properties.containsKey("mail.smtp.ssl.socketFactory")) {
      properties.put(
          "mail.smtp.ssl.socketFactory", TrustedAuthorities.system().context().getSocketFactory());
    }
    properties.setProperty("mail.smtp.socketFactory.fallback", "false");
    properties.setProperty("mail.smtp.sendpartial", "true");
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
