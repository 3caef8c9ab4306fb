#pragma once

// The digest functions that need no heap-allocated context are deprecated, but elections call them millions of times.
#define OPENSSL_SUPPRESS_DEPRECATED

#include <openssl/bio.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

// Wrappers for macros and variadic functions, which Swift cannot call.

static inline EVP_PKEY *libcrypto_generate_p256(void) { return EVP_EC_gen("P-256"); }

static inline EVP_PKEY *libcrypto_generate_rsa(unsigned int bits) { return EVP_RSA_gen(bits); }

static inline long libcrypto_memory(BIO *bio, char **bytes) { return BIO_get_mem_data(bio, bytes); }

/// Adds a name of `type` (GEN_DNS or GEN_IPADD) to `names`. Returns 0 if memory allocation fails.
static inline int libcrypto_add_name(GENERAL_NAMES *names, int type, const void *bytes, int length) {
  GENERAL_NAME *name = GENERAL_NAME_new();
  ASN1_STRING *value = ASN1_STRING_type_new(type == GEN_IPADD ? V_ASN1_OCTET_STRING : V_ASN1_IA5STRING);
  if (name == NULL || value == NULL || !ASN1_STRING_set(value, bytes, length)) {
    GENERAL_NAME_free(name);
    ASN1_STRING_free(value);
    return 0;
  }
  GENERAL_NAME_set0_value(name, type, value);
  if (sk_GENERAL_NAME_push(names, name) > 0) return 1;
  GENERAL_NAME_free(name);
  return 0;
}

static inline int libcrypto_name_count(const GENERAL_NAMES *names) { return sk_GENERAL_NAME_num(names); }

/// The DNS name at `index`, or NULL for a name of another type.
static inline const ASN1_STRING *libcrypto_dns_name(const GENERAL_NAMES *names, int index) {
  int type = 0;
  const void *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, index), &type);
  return type == GEN_DNS ? (const ASN1_STRING *)value : NULL;
}

/// A password callback that always fails. Without it, OpenSSL would prompt on the terminal.
static inline int libcrypto_no_password(char *buffer, int size, int writing, void *context) { return -1; }
