ALTER TABLE users ADD issuer text, ADD subject text, ADD UNIQUE (issuer, subject);

-- user_of finds, links or adds the row of the person in an ID token.
CREATE FUNCTION user_of(claims jsonb, OUT me users) LANGUAGE plpgsql AS $$
DECLARE
  customer bigint := claims->'organization'->>'reference_id';
  verified text := CASE WHEN claims->>'email_verified' = 'true' THEN claims->>'email' END;
BEGIN
  IF NOT EXISTS (SELECT FROM users WHERE issuer = claims->>'iss' AND subject = claims->>'sub') THEN
    UPDATE users SET issuer = claims->>'iss', subject = claims->>'sub'
      WHERE subject IS NULL AND customer_id = customer AND coalesce(id::text = claims->>'reference_id', lower(email) = verified);
    INSERT INTO users (customer_id, email, issuer, subject) VALUES (customer, verified, claims->>'iss', claims->>'sub')
      ON CONFLICT DO NOTHING;
  END IF;
  SELECT * INTO STRICT me FROM users WHERE issuer = claims->>'iss' AND subject = claims->>'sub';
END $$;
