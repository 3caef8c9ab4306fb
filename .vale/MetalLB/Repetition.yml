extends: existence
message: "'%s' repeats a word."
level: error
ignorecase: true
tokens:
  - the the
  - a a
  - an an
  - and and
  - is is
  - of of
  - to to
