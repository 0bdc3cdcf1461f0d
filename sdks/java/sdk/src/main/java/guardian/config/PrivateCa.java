package guardian.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Builds a TLS context that trusts only the certificates of a PEM file. */
final class PrivateCa {
  /** The JDK's own reader fails on other blocks, such as a key. */
  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----");

  private PrivateCa() {}

  static SSLContext context(Path file) {
    String name = "the CA file " + file + " (GUARDIAN_CA_FILE)";
    try {
      KeyStore store = certificates(Files.readString(file, ISO_8859_1));
      Settings.require(store.size() > 0, name + " has no certificate in PEM form");

      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new GuardianException("cannot read " + name + ": " + e);
    }
  }

  private static KeyStore certificates(String pem) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    var factory = CertificateFactory.getInstance("X.509");
    Matcher blocks = CERTIFICATE.matcher(pem);
    while (blocks.find()) {
      var block = new ByteArrayInputStream(blocks.group().getBytes(ISO_8859_1));
      store.setCertificateEntry("ca-" + store.size(), factory.generateCertificate(block));
    }
    return store;
  }
}
