package io.daybook.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Gives each check a broken example, and expects the reason. In the tables, ¶ is a line break. */
class BrokenManualTest {
    @TempDir
    private static Path directory;

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '~', textBlock = """
            echo 'open                                                => invalid shell syntax
            daybok dev                                                => unknown program
            daybook stream                                            => missing subcommand
            daybook stream read                                       => Missing required
            daybook stream reed --help                                => reed
            daybook bookie maintenance b1 --for soon                  => soon
            daybook dev --set proxy.prot=1                            => proxy.prot
            ./daybook test AbsentTest                                 => no test AbsentTest
            $ daybook dev¶output¶$ daybook dev --bad                  => --bad
            seq 3 | bin/daybook stream append s \\¶ --bad >log        => --bad
            echo "$(daybook stream list --bad)"                       => --bad
            A="s --bad"; for n in 1; do daybook stream read $A; done  => --bad
            kubectl exec pod -- sh -c 'daybook dev --bad'             => --bad
            sudo systemd-run --scope ./daybook dev --bad              => --bad
            docker compose run --rm tools stream list --bad           => --bad
            docker compose exec absent cat file                       => no service absent
            docker build -f deploy/Absent .                           => no file deploy/Absent
            cat >b.yaml <<END¶bookie: {prot: 1}¶END                   => bookie.prot
            H=http://host/v1/streams¶curl $H/s/record                 => no route
            curl -X PATCH http://host/v1/streams/s/records            => no route
            curl -X PUT http://host/api/v1/bookie/state               => no route
            curl 'http://host/v1/streams/s/records?form=head'         => unknown parameter
            curl -X PUT http://host/v1/streams/s -d '{"age":1}'       => body.age
            grpcurl host:1 daybook.v1.Data/Absent                     => no method
            grpcurl -d '{"topic":"s"}' host:1 daybook.v1.Data/Read    => topic
            helm install d chart --set image=i,tls.absent=true        => values.tls.absent
            helm install d chart --set=bookie.replicas=many           => must have the type
            mvn -pl absent test                                       => absent/pom.xml
            java io.daybook.Absent                                    => Absent.java
            systemctl start daybook-absent                            => daybook-absent.service
            """)
    void aBrokenCommandIsRejected(String script, String reason) {
        aBrokenBlockIsRejected("sh", script, reason);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '~', textBlock = """
            ~~           => anything                                       => no check
            python       => print(1)                                       => no check
            java         => daybook.absent();                              => absent()
            java         => Map.of("client.absent", "1");                  => client.absent
            yaml         => bookie: {port: many}                           => bookie.port
            yaml helm    => bookie: {antiAffinity: never}                  => must be one of
            yaml helm    => bookie: {settings: {prot: 1}}                  => bookie.prot
            properties   => request.timeout=1                              => no property
            properties   => acks=most                                      => acks
            json Problem => {"title":                                      => end-of-input
            json Problem => {}                                             => needs
            json Absent  => {}                                             => not in the schema
            xml          => <dependency>                                   => dependency
            xml          => <dependency><groupId>x</groupId></dependency>  => does not list
            kotlin       => api("io.daybook:daybook-absent")               => does not list
            kotlin       => api("io.daybook:daybook-bom:0.0.1")            => not the current version
            text roles   => client/app fly                                 => fly
            text jvm     => -XX:+Absent                                    => Absent
            text         => ./daybook dev                                  => must not contain code
            text         => seq 3 | daybook stream append s                => must not contain code
            text         => tool run --fast                                => must not contain code
            text         => writer.append(record);                         => must not contain code
            text         => bookie:¶  port: 1                              => must not contain code
            """)
    void aBrokenBlockIsRejected(String kind, String code, String reason) {
        aBrokenPageIsRejected("```" + kind + "¶" + code + "¶```", reason);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", textBlock = """
            Run `daybook stream read --bad`.            => --bad
            Run `cluster absent`.                       => absent
            | a |¶|---|¶| `./daybook absent` |          => absent
            1. Step¶¶       daybook absent              => absent
            <!-- run-by: AbsentTest -->¶```python¶```   => no file AbsentTest
            <!-- run-by: SuiteTest -->¶```python¶```    => does not read
            <!-- source: docs/A.java -->¶```java¶```    => does not compile
            [a](absent.md)                              => no file docs/absent.md
            ![a](images/absent.png)                     => no file docs/images/absent.png
            [a](#absent)¶```text¶# absent¶```           => no heading #absent
            [a]()                                       => empty
            [a](https:/host)                            => malformed URL
            [a](two words.md)                           => malformed link
            [a][undefined]                              => malformed link
            <img src="absent.png">                      => use Markdown
            """)
    void aBrokenPageIsRejected(String markdown, String reason) {
        ManualPage page = ManualPage.parse("docs/page.md", markdown.replace('¶', '\n'));
        List<String> problems = new ArrayList<>(ExampleCheck.problems(page, directory));
        problems.addAll(new LinkCheck(List.of(page)).brokenLinks());

        assertThat(problems)
                .singleElement()
                .asString()
                .startsWith("docs/page.md:")
                .contains(reason);
    }

    @Test
    void anchorsFollowTheRulesOfGitHub() {
        assertThat(ManualPage.parse("page.md", "# 1. Kafka's `kill -9` & a_b\n# Twice\n# Twice")
                        .anchors())
                .containsExactlyInAnyOrder("1-kafkas-kill--9--a_b", "twice", "twice-1");
    }

    @Test
    void unreachablePagesAndBrokenCitationsAreFound() {
        LinkCheck links = new LinkCheck(List.of(
                ManualPage.parse("docs/a.md", "[b](b.md)"),
                ManualPage.parse("docs/b.md", "[a](a.md)"),
                ManualPage.parse("docs/c.md", "[a](a.md)")));

        assertThat(links.unreachableFrom("docs/a.md")).containsExactly("docs/c.md");
        assertThat(links.brokenCitations("A.java", "See docs/a.md, docs/b.md#x and ../docs/d.md."))
                .containsExactly("A.java: docs/b.md has no heading #x", "A.java: there is no file docs/d.md");
    }
}
